// Names of the entries that transfers keep in a pool beside the volumes. Unlike other temporary entries, these survive a
// restart, so that a transfer can resume.

const dayMs = 24 * 3_600_000;

/** The name of a partly received volume or snapshot. */
export function namePartlyReceivedEntry(entry: string): string {
  return `.in-${entry}`;
}

/** The name of a read-only copy of what was sent, which is the base of the next stream. */
export function nameSentBaseCopy(volume: string, tag: string): string {
  return `.out-${volume}@${tag}`;
}

/** A stream's tag includes its creation time. */
export function createStreamTag(tag: string, nowMs: number): string {
  return `${tag}-${Math.floor(nowMs)}`;
}

/** Returns the tags under which the volume has copies of what was sent. */
export function listSentTags(entries: readonly string[], volume: string): readonly string[] {
  const prefix = nameSentBaseCopy(volume, '');
  return entries.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
}

export function findNewestTag(tags: readonly string[]): string | undefined {
  const timeOf = (tag: string): number => Number(tag.slice(tag.lastIndexOf('-') + 1));
  return tags.toSorted((a, b) => timeOf(a) - timeOf(b)).at(-1);
}

export function isSentBaseCopy(entry: string): boolean {
  return entry.startsWith('.out-');
}

/** Returns the rename of the step `keepBase`: of the last stream that was sent, or else of the volume itself. */
export function planIncrementalBaseRename(
  entries: readonly string[],
  { volume, to }: { readonly volume: string; readonly to: string },
): { readonly from: string; readonly name: string } | undefined {
  const tag = findNewestTag(listSentTags(entries, volume));
  const kept =
    tag === undefined
      ? { from: volume, name: namePartlyReceivedEntry(to) }
      : { from: nameSentBaseCopy(volume, tag), name: nameSentBaseCopy(to, tag) };
  return entries.includes(kept.from) && !entries.includes(kept.name) ? kept : undefined;
}

/** Returns the entries that a transfer of files may start from, the best first. */
export function listBaseEntries(bases: readonly string[] = []): readonly string[] {
  return [...bases, ...bases.map(namePartlyReceivedEntry)];
}

/** Returns the volume that an entry belongs to, or undefined if it is not a transfer's entry. */
export function volumeOfTransfer(entry: string): string | undefined {
  return /^\.(?:in|out)-([^@]+)/.exec(entry)?.[1];
}

/** Whether the receiver has not ended its transfer within a day. If it comes back later, it gets a full stream. */
export function isAbandoned(entry: string, nowMs: number): boolean {
  return nowMs - Number(/^\.out-.*-(\d+)$/.exec(entry)?.[1]) > dayMs;
}
