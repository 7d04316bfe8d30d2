import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import type { NetworkPort } from '../../api/generated/network-port.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import {
  aclAppliesToNic,
  mayNicHaveAclRules,
  listPeers,
  networkListsAcl,
  referencesAddressSet,
} from '../../api/policy/compile-policy.ts';
import { pickEffectiveForwardFields } from '../../api/policy/draining.ts';
import { nicOfPort } from '../../api/policy/nic-of-port.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import type { Informer, InformerChange } from '../../runtime/informer.ts';
import { listKeysWhere, mergeKeys, relatedKeys, type KeyStream } from '../../runtime/key-stream.ts';
import { oldAndNewObjects, createChangePredicate, hasSpecChanged } from '../../runtime/what-changed.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { NetworkDriver } from './driver.ts';
import type { NicOwner } from './policies.ts';

const quietMs = 50;

/** Emits the keys of only those bridges whose rules on this member may change, because a reconcile runs several programs. */
export function networkKeysForPolicyChanges(
  informers: AgentInformers,
  driver: Pick<NetworkDriver, 'listNics'>,
  clock: Clock,
): KeyStream {
  const { acls, addressSets, forwards, instances, namespaces, ports, profiles } = informers;
  const bridges = new Bridges(informers, driver);
  const on = <T extends KubernetesObject>(
    informer: Informer<T>,
    matters: (change: InformerChange<T>) => boolean,
    toKeys: (object: T) => readonly string[],
  ): KeyStream =>
    relatedKeys(informer, (change) => (matters(change) ? oldAndNewObjects(change).flatMap(toKeys) : []), {
      quietMs,
      clock,
    });
  const areUsed = (): boolean => acls.list().length + forwards.list().length > 0;
  return mergeKeys(
    on(
      informers.clusters,
      createChangePredicate(({ status }: Cluster) => status?.featureLevel),
      () => bridges.enforcing(acls.list()),
    ),
    on(acls, hasSpecChanged, (acl) => bridges.enforcing([acl])),
    on(addressSets, hasSpecChanged, (set) =>
      bridges.enforcing(acls.list().filter((acl) => referencesAddressSet(acl, set))),
    ),
    on(namespaces, isRelabelled, () => bridges.enforcing(acls.list().filter(selectsNamespaces))),
    on(
      instances,
      (change) => areUsed() && isRelabelled(change),
      ({ metadata }) =>
        bridges.withNic((nic) => nic.instance === metadata.name && nic.namespace === metadata.namespace),
    ),
    on(profiles, createChangePredicate(aclsOf), ({ metadata }) =>
      bridges.withNic(({ namespace }) => namespace === metadata.namespace),
    ),
    on(forwards, createChangePredicate(pickEffectiveForwardFields), ({ spec }) => [spec.network]),
    on(
      ports,
      (change) => areUsed() && isOtherNic(change),
      ({ spec }) => (bridges.hasRules(spec.network) ? [spec.network] : []),
    ),
  );
}

/** Finds bridges by the NICs that this member has rules for. A bridge whose NICs are not known yet always matches. */
class Bridges {
  readonly #informers: AgentInformers;
  readonly #driver: Pick<NetworkDriver, 'listNics'>;

  constructor(informers: AgentInformers, driver: Pick<NetworkDriver, 'listNics'>) {
    this.#informers = informers;
    this.#driver = driver;
  }

  enforcing(acls: readonly NetworkACL[]): readonly string[] {
    if (acls.length === 0) return [];
    return this.#find((nic, network) =>
      acls.some((acl) => aclAppliesToNic(acl, nic) || networkListsAcl(network, keyOf(acl))),
    );
  }

  withNic(matches: (nic: NicOwner) => boolean): readonly string[] {
    return this.#find(matches);
  }

  hasRules(name: string): boolean {
    const network = this.#informers.networks.get(name);
    if (network?.spec.type !== 'bridge') return false;
    const sources = { acls: this.#informers.acls.list(), networkAcls: network.spec.acls ?? [] };
    return (
      this.#hasForwards(name) ||
      (this.#listLocal(name)?.some((nic) => mayNicHaveAclRules(nic, sources)) ?? true)
    );
  }

  #find(matches: (nic: NicOwner, network: Network) => boolean): readonly string[] {
    return listKeysWhere(
      this.#informers.networks,
      (network) =>
        network.spec.type === 'bridge' &&
        (this.#listNics(network)?.some((nic) => matches(nic, network)) ?? true),
    );
  }

  /**
   * Returns the NICs that this member has rules for. Those include remote NICs if the network has forwards, because every
   * member filters the traffic to a forward's targets.
   */
  #listNics(network: Network): readonly NicOwner[] | undefined {
    const { name } = network.metadata;
    const local = this.#listLocal(name);
    if (local === undefined || !this.#hasForwards(name)) return local;
    const ports = this.#informers.ports.list().filter(({ spec }) => spec.network === name);
    return [...local, ...ports.map((port) => nicOfPort(port, network))];
  }

  /** Uses the instances' current labels, as the planning of the rules does. */
  #listLocal(network: string): readonly NicOwner[] | undefined {
    return (this.#driver.listNics ?? (() => []))(network)?.map((nic) => {
      const instance = this.#informers.instances.get(formatKey({ ...nic, name: nic.instance }));
      return instance === undefined ? nic : { ...nic, labels: instance.metadata.labels ?? {} };
    });
  }

  #hasForwards(network: string): boolean {
    return this.#informers.forwards.list().some(({ spec }) => spec.network === network);
  }
}

function selectsNamespaces(acl: NetworkACL): boolean {
  return listPeers(acl).some(({ namespaceSelector }) => namespaceSelector !== undefined);
}

function isRelabelled({ before, after }: InformerChange<KubernetesObject>): boolean {
  // A new instance registers its NICs itself. A new namespace may be seen only after its first port.
  if (before === undefined && after?.kind !== 'Namespace') return false;
  return !isDeepStrictEqual(before?.metadata.labels, after?.metadata.labels);
}

const isOtherNic = createChangePredicate((port: NetworkPort) => [nicOfPort(port, {}), port.spec.member]);

function aclsOf(profile: Profile): readonly unknown[] | undefined {
  const named = Object.entries(profile.spec.devices ?? {}).filter(([, { nic }]) => nic?.acls !== undefined);
  return named.length === 0 ? undefined : named.map(([name, { nic }]) => [name, nic?.acls]);
}
