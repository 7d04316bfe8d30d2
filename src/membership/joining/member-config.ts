import type { Network } from '../../api/generated/network.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { driverHas } from '../../api/storage/driver-capabilities.ts';
import type { MemberConfigEntry, MemberConfigQuestion } from '../client/join-protocol.ts';

export interface MemberConfigTargets {
  readonly pools: readonly StoragePool[];
  readonly networks: readonly Network[];
}

type PoolMember = NonNullable<StoragePool['spec']['members']>[number];
type NetworkMember = NonNullable<Network['spec']['members']>[number];

const poolKeys: ReadonlyMap<string, (member: PoolMember) => string | undefined> = new Map([
  ['source', ({ source }: PoolMember) => source],
  ['size', ({ size }: PoolMember) => size],
]);
const networkKeys: ReadonlyMap<string, (member: NetworkMember) => string | undefined> = new Map([
  ['bridge.external_interfaces', ({ externalInterfaces }: NetworkMember) => externalInterfaces?.join(',')],
  ['bridge.tunnel.address', ({ tunnelAddress }: NetworkMember) => tunnelAddress],
  ['parent', ({ parent }: NetworkMember) => parent],
]);

/** Returns the settings that a joining host may choose, each with the value that the responding member uses. */
export function listMemberConfigQuestions(
  { pools, networks }: MemberConfigTargets,
  member: string,
): readonly MemberConfigQuestion[] {
  const ofPools = pools.flatMap((pool) =>
    questionsOf('storage-pool', pool.metadata.name, describePoolPart(pool, member), poolKeys),
  );
  const ofNetworks = networks.flatMap((network) =>
    questionsOf(
      'network',
      network.metadata.name,
      { name: member, parent: network.spec.parent, ...findEntry(network.spec.members, member) },
      networkKeys,
    ),
  );
  const sortKey = ({ entity, name, key }: MemberConfigEntry): string => `${entity}\n${name}\n${key}`;
  return [...ofPools, ...ofNetworks].toSorted((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
}

/** Returns the problem with the first invalid entry, including the valid choices, or undefined if all are valid. */
export function findMemberConfigProblem(
  entries: readonly MemberConfigEntry[],
  { pools, networks }: MemberConfigTargets,
): string | undefined {
  for (const { entity, name, key, value } of entries) {
    const [objects, keys] = entity === 'network' ? [networks, networkKeys] : [pools, poolKeys];
    const names = objects.map(({ metadata }) => metadata.name);
    const what = entity.replace('-', ' ');
    if (!names.includes(name)) {
      return `member_config: the cluster has no ${what} "${name}"; available: ${names.join(', ') || 'none'}`;
    }
    if (!keys.has(key)) {
      const known = [...keys.keys()].join(', ');
      return `member_config: "${key}" is not a member-specific setting of a ${what}; valid keys: ${known}`;
    }
    if (value === '') return `member_config: the "${key}" of ${what} "${name}" is empty; omit it instead`;
  }
  return undefined;
}

/** Returns the pool's `spec.members` with the entries applied for `member`, or undefined if no entry concerns this pool. */
export function poolMembersWithConfig(
  { metadata, spec }: StoragePool,
  member: string,
  entries: readonly MemberConfigEntry[],
): readonly PoolMember[] | undefined {
  const wanted = entriesFor('storage-pool', metadata.name, entries);
  if (wanted.size === 0) return undefined;
  // LXD's keys and the fields have the same names.
  return replaceEntry(spec.members, {
    ...findEntry(spec.members, member),
    ...Object.fromEntries(wanted),
    name: member,
  });
}

export function networkMembersWithConfig(
  { metadata, spec }: Network,
  member: string,
  entries: readonly MemberConfigEntry[],
): readonly NetworkMember[] | undefined {
  const wanted = entriesFor('network', metadata.name, entries);
  if (wanted.size === 0) return undefined;
  const external = wanted.get('bridge.external_interfaces');
  const parent = wanted.get('parent');
  const tunnelAddress = wanted.get('bridge.tunnel.address');
  return replaceEntry(spec.members, {
    ...findEntry(spec.members, member),
    name: member,
    ...(parent === undefined ? {} : { parent }),
    ...(tunnelAddress === undefined ? {} : { tunnelAddress }),
    ...(external === undefined ? {} : { externalInterfaces: external.split(',').map((name) => name.trim()) }),
  });
}

/** Returns a member's settings for a pool. Disk-based pools always include `source`, as the joining host's may differ. */
function describePoolPart({ spec }: StoragePool, member: string): PoolMember | undefined {
  const part = findEntry(spec.members, member);
  return driverHas(spec.driver, 'loopFile') ? { name: member, source: '', ...part } : part;
}

function questionsOf<T>(
  entity: MemberConfigEntry['entity'],
  name: string,
  part: T | undefined,
  keys: ReadonlyMap<string, (part: T) => string | undefined>,
): readonly MemberConfigQuestion[] {
  if (part === undefined) return [];
  return [...keys].flatMap(([key, read]) => {
    const value = read(part);
    const description = `"${key}" property for ${entity.replace('-', ' ')} "${name}"`;
    return value === undefined ? [] : [{ entity, name, key, value, description }];
  });
}

function entriesFor(
  entity: MemberConfigEntry['entity'],
  name: string,
  entries: readonly MemberConfigEntry[],
): ReadonlyMap<string, string> {
  const own = entries.filter((entry) => entry.entity === entity && entry.name === name);
  return new Map(own.map(({ key, value }) => [key, value]));
}

function findEntry<T extends { name: string }>(
  members: readonly T[] | undefined,
  name: string,
): T | undefined {
  return members?.find((member) => member.name === name);
}

function replaceEntry<T extends { name: string }>(members: readonly T[] | undefined, entry: T): readonly T[] {
  return [...(members ?? []).filter(({ name }) => name !== entry.name), entry];
}
