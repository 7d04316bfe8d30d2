import type { NetworkACL } from '../../../src/api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../../src/api/generated/network-address-set.ts';
import type { NetworkForward } from '../../../src/api/generated/network-forward.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { parseKey } from '../../../src/api/resource.ts';
import type { PolicySources } from '../../../src/api/policy/compile-policy.ts';
import type { PolicyNic } from '../../../src/api/policy/compiled-policy.ts';

/** The network that the table of ACL cases is about. */
export const castNetwork = { ipv4: '10.77.0.1/24', ipv6: 'fd77::1/64' } as const;

/** Its instances, each with one NIC. `member` counts from 1: web and db share a bridge, the others are elsewhere. */
export const cast = {
  web: play('shop', { app: 'web' }, 1, 11),
  db: play('shop', { app: 'db' }, 1, 12),
  cache: play('shop', { app: 'cache' }, 2, 13),
  rival: play('other', { app: 'web' }, 1, 21),
  watcher: play('ops', { app: 'watcher' }, 3, 31),
} as const;

export const castNamespaces: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  shop: { team: 'sales' },
  other: { team: 'rivals' },
  ops: { team: 'ops' },
};

export type Player = keyof typeof cast;
export const players = Object.keys(cast) as readonly Player[]; // as the literal says

/** Somebody beyond the network's gateway. Instances connect to it, and it to them, without address translation. */
export const outside = { ipv4: '198.51.100.9', ipv6: '2001:db8:100::9' } as const;

function play(namespace: string, labels: Record<string, string>, member: number, host: number) {
  const ipv4 = `10.77.0.${host}`;
  const ipv6 = `fd77::${host}`;
  const hwaddr = `02:00:00:00:00:${host}`;
  return { namespace, labels, member, ipv4, ipv6, hwaddr, linkLocal: `fe80::ff:fe00:${host}` };
}

/** What is in force while some cases are tried. */
export interface PolicyObjects {
  readonly acls: readonly NetworkACL[];
  readonly addressSets?: readonly NetworkAddressSet[];
  /** The Network's `spec.acls`. */
  readonly networkAcls?: readonly string[];
  /** The `acls` of the instances' NICs. */
  readonly nicAcls?: Readonly<Partial<Record<Player, readonly string[]>>>;
}

/** The id of each NIC is the name of its instance. */
export function castNics(nicAcls: PolicyObjects['nicAcls'] = {}): readonly PolicyNic[] {
  return players.map((name) => {
    const { namespace, labels, ipv4, ipv6, linkLocal } = cast[name];
    const addresses = { addresses: [ipv4, ipv6], otherAddresses: [linkLocal] };
    return { id: name, instance: name, namespace, labels, acls: nicAcls[name] ?? [], ...addresses };
  });
}

export function castSources(objects: PolicyObjects): PolicySources {
  const { acls, addressSets = [], networkAcls = [], nicAcls } = objects;
  return {
    acls,
    networkAcls,
    gateways: Object.values(castNetwork),
    nics: castNics(nicAcls),
    getAddressSet: (namespace, name) =>
      addressSets.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name),
    getNamespaceLabels: (namespace) => castNamespaces[namespace],
  };
}

export function buildAcl(key: string, spec: NetworkACL['spec']): NetworkACL {
  return { apiVersion: musterApiVersion, kind: 'NetworkACL', metadata: parseKey(key), spec };
}

export function buildAddressSet(key: string, addresses: string[]): NetworkAddressSet {
  return {
    apiVersion: musterApiVersion,
    kind: 'NetworkAddressSet',
    metadata: parseKey(key),
    spec: { addresses },
  };
}

export function buildForward(key: string, spec: NetworkForward['spec']): NetworkForward {
  return { apiVersion: musterApiVersion, kind: 'NetworkForward', metadata: parseKey(key), spec };
}
