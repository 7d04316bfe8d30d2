import { humanizeBytes, parseBytes, QuantityError } from '../formats/quantity.ts';
import type { StoragePool, StoragePoolSpec, StoragePoolStatusMember } from '../generated/storage-pool.ts';

const leastBytes = 8 * 1024 ** 2; // LVM's label and one extent; the other drivers need more

/** Returns the size of the pool's loop file on the member, if one is set. */
export function findPoolSize(
  { members, size }: StoragePoolSpec,
  member: string | undefined,
): string | undefined {
  return members?.find(({ name }) => name === member)?.size ?? size;
}

/** Returns the spec with a size that applies only to the member, or without such a size. */
export function withMemberSize(
  spec: StoragePoolSpec,
  member: string,
  size: string | undefined,
): StoragePoolSpec {
  const { members: before = [], ...shared } = spec;
  const entries = before.some(({ name }) => name === member) ? before : [...before, { name: member }];
  const members = entries.flatMap((entry) => {
    if (entry.name !== member) return [entry];
    const { size: _former, ...rest } = entry;
    if (size !== undefined) return [{ ...rest, size }];
    // With `waitsForEntries`, even an empty entry has a meaning.
    return rest.source !== undefined || spec.waitsForEntries === true ? [rest] : [];
  });
  return members.length === 0 ? shared : { ...shared, members };
}

/** Returns why a new size of `spec` cannot apply: that of one member, or else that of all members without their own. */
export function findPoolSizeProblem(
  before: StoragePool | undefined,
  spec: StoragePoolSpec,
  { size, member }: { readonly size: string; readonly member?: string },
): string | undefined {
  const bytes = readBytes(size);
  if (bytes === undefined) return 'it is more than 8191TiB';
  if (bytes < leastBytes)
    return /^\d+$/.test(size)
      ? `a size without a unit is in bytes; write ${size}MiB or ${size}GiB`
      : 'a pool needs at least 8MiB';
  const entryOf = (name: string | undefined) => spec.members?.find((one) => one.name === name);
  const parts = (before?.status?.members ?? []).filter(({ name }) =>
    member === undefined ? entryOf(name)?.size === undefined : name === member,
  );
  const made = parts.filter(({ state }) => state === 'Created' || state === 'Unavailable');
  // A member without a source has a loop file.
  const sources = (member === undefined ? made.map(({ name }) => name) : [member]).map(
    (name) => entryOf(name)?.source,
  );
  const [source] = sources;
  if (source !== undefined && !sources.some((one) => one === undefined || isLoopFile(one)))
    return `only a loop file has a size, and the pool is on ${source}`;
  for (const part of made) {
    const hadBytes =
      before === undefined || !isLoopFile(part.source ?? '') ? 0 : findPresentBytes(before, part);
    if (bytes < hadBytes)
      return `the pool has ${humanizeBytes(hadBytes)} on member ${part.name}, and cannot shrink`;
  }
  return undefined;
}

function isLoopFile(source: string): boolean {
  return source.endsWith('.img') && !source.startsWith('/dev/');
}

/** A size that the member has not reached may be reduced again. Its capacity is then a lower bound of the file's size. */
function findPresentBytes({ metadata, spec }: StoragePool, part: StoragePoolStatusMember): number {
  const size = findPoolSize(spec, part.name);
  const isApplied = part.observedGeneration === metadata.generation && part.message === undefined;
  return (isApplied && size !== undefined ? readBytes(size) : undefined) ?? part.totalBytes ?? 0;
}

/** Returns undefined for a size that is too large. The schema has checked its format. */
function readBytes(size: string): number | undefined {
  try {
    return parseBytes(size);
  } catch (error) {
    if (error instanceof QuantityError) return undefined;
    throw error;
  }
}
