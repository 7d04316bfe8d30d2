import { compareText } from '../../base/compare-text.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { findCondition } from '../conditions.ts';
import type { NetworkForwardHealthCheck, NetworkForward } from '../generated/network-forward.ts';
import type { Network } from '../generated/network.ts';
import { entriesMatchInstance } from '../instance/host-access.ts';
import { selectsForService } from '../instance/out-of-service.ts';
import { keyOf } from '../resource.ts';
import type { PolicyNic } from './compiled-policy.ts';
import { mapConfined } from '../../base/confine-error.ts';

/** A forward, in the form that every backend implements. One whose ports have different targets becomes several. */
export interface CompiledForward {
  /** The NetworkForward's `NAMESPACE/NAME`. */
  readonly key: string;
  /** The `targetAddress` that these ports share. Such a part takes precedence over the forward's part for all ports. */
  readonly part?: string;
  readonly listenAddress: string;
  /** Absent means all protocols and ports. Accepted forwards overlap only briefly after a change. */
  readonly ports?: readonly ForwardedPorts[];
  /** The ready targets in the listen address's family. If there are none, connections are rejected. */
  readonly targets: readonly { readonly nic: string; readonly address: string }[];
  /** The addresses of former targets that may still have open connections. Absent if there are none. */
  readonly draining?: readonly string[];
  readonly healthCheck?: Readonly<ReturnType<typeof withDefaults>>;
}

export interface ForwardedPorts {
  readonly protocol: 'tcp' | 'udp';
  readonly first: number;
  readonly last: number;
  /** Absent keeps the original port. */
  readonly targetPort?: number;
}

export const acceptedCondition = 'Accepted';
/** The reason of the condition `Accepted` if the listen address is a member's address or the virtual address. */
export const clusterAddressReason = 'ClusterAddress';

/**
 * Compiles the forwards that the network serves. Their status lists the ready instances, but the addresses come from the
 * NICs, because the address of a deleted instance may belong to another tenant by now.
 */
export function compileForwards(
  network: Network,
  forwards: readonly NetworkForward[],
  nics: readonly PolicyNic[],
): readonly CompiledForward[] {
  const nicsIn = Map.groupBy(nics, ({ namespace }) => namespace);
  return mapConfined(forwards, (forward) =>
    isForwardActive(forward, network)
      ? compileParts(forward, nicsIn.get(forward.metadata.namespace ?? ''))
      : [],
  )
    .flat()
    .toSorted((one, other) => compareText(one.key, other.key));
}

/** Rechecks the grant, so that revoking it takes effect even while no controller is running. */
export function isForwardActive(forward: NetworkForward, network: Network): boolean {
  return (
    forward.spec.network === network.metadata.name &&
    isAccepted(forward) &&
    isListenAddressGranted(forward, network)
  );
}

/**
 * On a member's address or the virtual address, changed ports take effect only once accepted, because they could be the
 * ports through which the controller's decision must arrive.
 */
function isAccepted({ metadata, status }: NetworkForward): boolean {
  const accepted = findCondition(status, acceptedCondition);
  return (
    accepted?.status === 'True' &&
    (accepted.reason !== clusterAddressReason || accepted.observedGeneration === metadata.generation)
  );
}

export function isListenAddressGranted({ metadata, spec }: NetworkForward, network: Network): boolean {
  return (network.spec.grants ?? []).some(
    ({ instances, listenAddresses = [] }) =>
      entriesMatchInstance(instances, metadata) &&
      listenAddresses.some((subnet) => containsSubnet(subnet, spec.listenAddress)),
  );
}

/** Returns the NIC's address if the NIC is a target of the forward, whether or not it is ready. */
export function findTargetAddress(
  { metadata, spec }: NetworkForward,
  nic: Pick<PolicyNic, 'addresses' | 'instance' | 'labels' | 'namespace'>,
): string | undefined {
  if (nic.namespace !== metadata.namespace) return undefined;
  const own = nic.addresses.filter((one) => one.includes(':') === spec.listenAddress.includes(':'));
  const named = listTargetAddresses({ spec });
  return (
    own.find((address) => named.includes(address)) ??
    (targetsInstance({ spec }, nic.instance, nic.labels) ? own[0] : undefined)
  );
}

export function listTargetAddresses({ spec }: Pick<NetworkForward, 'spec'>): readonly string[] {
  return [
    ...spec.targets.map(({ address }) => address),
    ...(spec.ports ?? []).map(({ targetAddress }) => targetAddress),
  ]
    .filter((address) => address !== undefined)
    .map(canonicalIp);
}

/** Whether a target names this instance of the forward's namespace, or selects its labels. */
export function targetsInstance(
  { spec }: Pick<NetworkForward, 'spec'>,
  name: string,
  labels: PolicyNic['labels'],
): boolean {
  return spec.targets.some(
    ({ instance, instanceSelector }) =>
      instance === name || (instanceSelector !== undefined && selectsForService(instanceSelector, labels)),
  );
}

/** Returns undefined for all protocols and ports. */
export function listForwardedPorts({ spec }: NetworkForward): readonly ForwardedPorts[] | undefined {
  const takesAll = spec.ports === undefined || spec.otherPorts === true;
  return takesAll && spec.targets.length > 0 ? undefined : listOwnPorts({ spec });
}

export function hasDuplicatePort(forward: Pick<NetworkForward, 'spec'>): boolean {
  const ports = listOwnPorts(forward);
  return ports.some((one, index) => ports.slice(index + 1).some((other) => overlap(one, other)));
}

export function overlap(one: ForwardedPorts, other: ForwardedPorts): boolean {
  return one.protocol === other.protocol && one.first <= other.last && other.first <= one.last;
}

function listOwnPorts({ spec }: Pick<NetworkForward, 'spec'>): readonly ForwardedPorts[] {
  return (spec.ports ?? []).map(({ protocol, port, endPort = port, targetPort }) => ({
    protocol: protocol === 'UDP' ? 'udp' : 'tcp',
    first: port,
    last: endPort,
    ...(targetPort === undefined ? {} : { targetPort }),
  }));
}

function compileParts(forward: NetworkForward, nics?: readonly PolicyNic[]): readonly CompiledForward[] {
  const { ports = [] } = forward.spec;
  const compile = (part: Partial<NetworkForward['spec']>): CompiledForward =>
    compileForward({ ...forward, spec: { ...forward.spec, otherPorts: false, ...part } }, nics);
  const groups = Map.groupBy(ports, ({ targetAddress }) => targetAddress && canonicalIp(targetAddress));
  const listed = [...groups].map(([address, own]) =>
    address === undefined
      ? compile({ ports: own })
      : { ...compile({ ports: own, targets: [{ address }] }), part: address },
  );
  return listForwardedPorts(forward) === undefined ? [...listed, compile({ ports: undefined })] : listed;
}

function compileForward(forward: NetworkForward, nics: readonly PolicyNic[] = []): CompiledForward {
  const { listenAddress, healthCheck } = forward.spec;
  const ready = new Set(forward.status?.targets?.map(({ instance }) => instance));
  const ports = listForwardedPorts(forward);
  const targets = nics.flatMap((nic) => {
    const address = ready.has(nic.instance) ? findTargetAddress(forward, nic) : undefined;
    return address === undefined ? [] : [{ nic: nic.id, address }];
  });
  const draining = (forward.status?.draining ?? []).flatMap(({ instance, address }) =>
    nics.some((nic) => nic.instance === instance && nic.addresses.includes(address)) ? address : [],
  );
  return {
    key: keyOf(forward),
    listenAddress: canonicalIp(listenAddress),
    targets: targets.toSorted((one, other) => compareText(one.nic, other.nic)),
    ...(ports && { ports }),
    ...(draining.length > 0 && { draining }),
    ...(healthCheck && { healthCheck: withDefaults(healthCheck) }),
  };
}

function withDefaults({
  intervalSeconds = 10,
  timeoutSeconds = 5,
  successCount = 3,
  failureCount = 3,
}: NetworkForwardHealthCheck) {
  return { intervalSeconds, timeoutSeconds, successCount, failureCount };
}
