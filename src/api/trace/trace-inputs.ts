import { linkLocalAddress } from '../../base/net/eui64.ts';
import type { Instance } from '../generated/instance.ts';
import type { NetworkForward } from '../generated/network-forward.ts';
import type { NetworkPort } from '../generated/network-port.ts';
import type { Network } from '../generated/network.ts';
import type { Profile } from '../generated/profile.ts';
import { deviceId, nicHwaddr } from '../instance/device-names.ts';
import { expandWithExistingProfiles } from '../instance/expand-instance.ts';
import { defaultNamespace } from '../names.ts';
import { nicOfPort } from '../policy/nic-of-port.ts';
import type { PolicySources } from '../policy/compile-policy.ts';
import type { PolicyNic } from '../policy/compiled-policy.ts';
import { keyInNamespaceOf, keyOf } from '../resource.ts';

/** The objects that determine a packet's path. */
export interface TraceInputs extends Omit<PolicySources, 'gateways' | 'nics' | 'networkAcls'> {
  readonly networks: readonly Network[];
  readonly nics: readonly TraceNic[];
  readonly forwards: readonly NetworkForward[];
}

export interface TraceNic extends PolicyNic {
  readonly device: string;
  readonly network: Network;
  readonly member: string;
  readonly isRunning: boolean;
  readonly isIsolated: boolean;
}

interface NicSources {
  readonly instances: readonly Instance[];
  readonly profiles: readonly Profile[];
  readonly networks: readonly Network[];
  readonly ports: readonly NetworkPort[];
}

/**
 * Returns the NICs of all placed instances. If the cluster allocates no addresses, those in the instance's status are used.
 */
export function listTraceNics({ instances, networks, ports, profiles }: NicSources): readonly TraceNic[] {
  const profileOf = byKey(profiles);
  const networkOf = byKey(networks);
  const portOf = byKey(ports);
  return instances.flatMap((instance) => {
    const { name, namespace = defaultNamespace, uid = '', labels = {} } = instance.metadata;
    const { addresses: shown = [], member, state } = instance.status ?? {};
    const { devices } = expandWithExistingProfiles(instance, (profile) =>
      profileOf.get(keyInNamespaceOf(instance, profile)),
    );
    return [...devices].flatMap(([device, { nic }]) => {
      const network = nic && networkOf.get(nic.network);
      if (nic === undefined || network === undefined || member === undefined) return [];
      const id = deviceId(uid, device);
      const port = portOf.get(keyInNamespaceOf(instance, id));
      const { acls = [], hwaddr = nicHwaddr(uid, device), ipv4Routes = [], ipv6Routes = [] } = nic;
      const own = shown.filter((one) => one.network === nic.network).map(({ address }) => address);
      const nicInfo: PolicyNic = {
        id,
        namespace,
        instance: name,
        labels,
        acls,
        addresses: [...new Set([nic.ipv4Address, nic.ipv6Address, ...own])].filter(
          (one) => one !== undefined,
        ),
        otherAddresses: [linkLocalAddress(hwaddr), ...ipv4Routes, ...ipv6Routes],
      };
      const stands = { isRunning: state === 'Running', isIsolated: nic.isolated === true };
      return {
        ...(port === undefined ? nicInfo : nicOfPort(port, network)),
        device,
        network,
        member,
        ...stands,
      };
    });
  });
}

function byKey<T extends Network | NetworkPort | Profile>(objects: readonly T[]): ReadonlyMap<string, T> {
  return new Map(objects.map((object) => [keyOf(object), object]));
}
