import type { InstanceDeviceProxy } from '../../api/generated/instance.ts';
import { parseProxyAddress } from '../../api/instance/proxy-address.ts';
import { anyAddress, findConnectAddress } from '../../api/instance/published-port.ts';
import type { Nic, DeviceDriver, DeviceProblem, ProxySpec, ResolvedProxy } from './driver.ts';
import type { NicDriver } from './nic-driver.ts';
import { buildNatRules } from './proxy-nat.ts';

/** `PORTS_MAX` in `native/muster-plug/proxy.c`. */
const maxPorts = 256;
const highestPort = 65_535;

export function resolveProxy(
  id: string,
  name: string,
  proxy: InstanceDeviceProxy,
  nics: readonly Nic[],
): DeviceProblem | ResolvedProxy {
  const { bind = 'host', listen, mode, nat, proxyProtocol } = proxy;
  const connect = findConnectAddress(name, proxy);
  const refuse = (problem: string): DeviceProblem => ({
    reason: 'InvalidProxy',
    message: `the proxy from ${listen} to ${connect}: ${problem}`,
  });
  const count = countPorts(listen);
  if (count < 1 || count > maxPorts)
    return refuse(`it must listen on 1 to ${maxPorts} ports, none above ${highestPort}`);
  if (![1, count].includes(countPorts(connect)))
    return refuse(`it must connect to one port or as many as it listens on, none above ${highestPort}`);
  const translation = nat === true ? buildNatRules(id, { listen, connect }, nics) : undefined;
  if (translation !== undefined && 'problem' in translation) return refuse(translation.problem);
  // The kernel would take either wildcard for loopback.
  const isToNic = bind === 'host' && nat !== true && /^(tcp|udp):(0\.0\.0\.0|\[[0:]+\]):/.test(connect);
  const spec: ProxySpec = {
    type: 'proxy',
    id,
    side: bind,
    listen,
    connect: isToNic ? connect.replace(/\[.*\]/, anyAddress) : (translation?.connect ?? connect),
    ...(isToNic && { isToNic }),
    ...(mode === undefined ? {} : { mode }),
    ...(proxyProtocol === true ? { namesClient: true } : {}),
  };
  if (translation?.natRules === undefined) return { type: 'proxy', spec };
  const { nic, natRules } = translation;
  return { type: 'proxy', nic, spec: { ...spec, natRules, natCard: nic.host.id } };
}

/** Returns 1 for a Unix socket, and less than 1 for an invalid range. */
function countPorts(address: string): number {
  const { firstPort = 0, lastPort = 0 } = parseProxyAddress(address) ?? {};
  return lastPort > highestPort ? 0 : lastPort - firstPort + 1;
}

/** A proxy acquires its host resources only when the instance runs, and releases them when it stops. */
export function createProxyDriver(nics: Pick<NicDriver, 'takeAddresses'>): DeviceDriver<ResolvedProxy> {
  return {
    async attach({ nic, spec: { type: _type, ...spec } }, signal) {
      // A NIC's reserved address is only a request: another NIC on the network may hold it.
      const trouble = nic === undefined ? undefined : await nics.takeAddresses(nic, signal);
      return trouble ?? [{ kind: 'proxy', ...spec }];
    },
  };
}
