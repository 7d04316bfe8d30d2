import type { StoragePoolSpec } from '../generated/storage-pool.ts';

/** Returns the size of the pool's loop file on the member, if one is set. */
export function findPoolSize(
  { members, size }: StoragePoolSpec,
  member: string | undefined,
): string | undefined {
  return members?.find(({ name }) => name === member)?.size ?? size;
}

/** Returns the spec with a size that applies only to the member. */
export function withMemberSize(spec: StoragePoolSpec, member: string, size: string): StoragePoolSpec {
  const { members = [] } = spec;
  const entries = members.some(({ name }) => name === member) ? members : [...members, { name: member }];
  return { ...spec, members: entries.map((entry) => (entry.name === member ? { ...entry, size } : entry)) };
}
