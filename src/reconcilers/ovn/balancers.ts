import { ovnRowNamePrefix, logicalPortName } from '../../api/network/ovn.ts';
import type { CompiledForward, ForwardedPorts } from '../../api/policy/forwards.ts';
import { parseKey } from '../../api/resource.ts';
import { gatewaysOf, healthCheckSourceIpOf, type LogicalNetwork } from './logical-network.ts';
import { familyOf, buildOvsdbMap, row, type Row } from './rows.ts';

/** The limit of load balancer entries. OVN has no port ranges, so each port is an entry with all targets. */
const maxEntries = 10_000;
/** The limit per namespace. Forwards that share an address could otherwise add 100,000 entries for each address. */
const maxPerNamespace = 50_000;
const droppedAddresses = { ip4: '0.0.0.1', ip6: 'ff0e::1' } as const;

/** Returns one load balancer for each forward and protocol. */
export function renderBalancers(logical: LogicalNetwork, problems: string[]): readonly Row[] {
  const spent = new Map<string | undefined, number>();
  return logical.forwards.flatMap((forward) => {
    const { key, listenAddress, ports, targets } = forward;
    if (ports === undefined)
      return renderBalancer(
        logical,
        forward,
        'all',
        new Map([[listenAddress, targets.map(({ address }) => address).join()]]),
      );
    const count = ports.reduce((sum, { first, last }) => sum + last - first + 1, 0);
    const entries = count * Math.max(1, targets.length);
    if (entries > maxEntries) {
      problems.push(
        `NetworkForward ${key} is skipped: its ports multiplied by its targets exceed ${maxEntries}; forward all ports instead`,
      );
      return [];
    }
    const { namespace } = parseKey(key);
    const total = (spent.get(namespace) ?? 0) + entries;
    if (total > maxPerNamespace) {
      problems.push(
        `NetworkForward ${key} is skipped: ports multiplied by targets exceed ${maxPerNamespace} in its namespace; forward all ports instead`,
      );
      return [];
    }
    spent.set(namespace, total);
    return [...Map.groupBy(ports, ({ protocol }) => protocol)].map(([protocol, ranges]) =>
      renderBalancer(
        logical,
        forward,
        protocol,
        new Map(ranges.flatMap((range) => listEntries(forward, range))),
      ),
    );
  });
}

/**
 * Keeps connections to draining targets open. An OVN router un-NATs a reply only if its source is a backend of some load
 * balancer, so they become the backends of a dummy address that the router drops.
 */
export function renderDrainingBalancer({ forwards, network }: LogicalNetwork): readonly Row[] {
  const addresses = [...new Set(forwards.flatMap(({ draining = [] }) => draining))].toSorted();
  if (addresses.length === 0) return [];
  const vips = new Map(
    [...Map.groupBy(addresses, familyOf)].map(([family, own]) => [droppedAddresses[family], own.join()]),
  );
  return [row('Load_Balancer', 'draining', { name: `${ovnRowNamePrefix(network.metadata)} draining`, vips })];
}

function listEntries(
  { listenAddress, targets }: CompiledForward,
  { first, last, targetPort }: ForwardedPorts,
): (readonly [string, string])[] {
  return Array.from({ length: last - first + 1 }, (_, index) => [
    `${bracket(listenAddress)}:${first + index}`,
    targets.map(({ address }) => `${bracket(address)}:${targetPort ?? first + index}`).join(),
  ]);
}

function renderBalancer(
  { network }: LogicalNetwork,
  forward: CompiledForward,
  protocol: string,
  vips: ReadonlyMap<string, string>,
): Row {
  const { listenAddress, part, targets } = forward;
  const key = part === undefined ? forward.key : `${forward.key} ${part}`;
  const subnet = gatewaysOf(network).find((one) => familyOf(one) === familyOf(listenAddress));
  const check = protocol === 'all' || subnet === undefined ? undefined : forward.healthCheck;
  const prober = subnet === undefined ? '' : bracket(healthCheckSourceIpOf(subnet));
  const options =
    check &&
    buildOvsdbMap({
      interval: check.intervalSeconds,
      timeout: check.timeoutSeconds,
      success_count: check.successCount,
      failure_count: check.failureCount,
    });
  return row('Load_Balancer', `${key} ${protocol}`, {
    name: `${ovnRowNamePrefix(network.metadata)} ${key} ${protocol}`,
    protocol: protocol === 'all' ? [] : protocol,
    vips,
    options: buildOvsdbMap({ reject: 'true', neighbor_responder: 'all' }),
    health_check:
      options === undefined
        ? []
        : [...vips.keys()].map((vip) =>
            row('Load_Balancer_Health_Check', `${key} ${protocol} ${vip}`, { vip, options }),
          ),
    ip_port_mappings: new Map(
      (check === undefined ? [] : targets).map(({ nic, address }) => [
        bracket(address),
        `${logicalPortName(network.metadata, nic)}:${prober}`,
      ]),
    ),
  });
}

function bracket(address: string): string {
  return familyOf(address) === 'ip6' ? `[${address}]` : address;
}
