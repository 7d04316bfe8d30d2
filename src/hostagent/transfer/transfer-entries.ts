// Names of the entries that transfers keep in a pool beside the volumes. Unlike other temporary entries, these survive a
// restart, so that a transfer can resume.

const dayMs = 24 * 3_600_000;

/** The name of a partly received volume or snapshot. */
export function nameArriving(entry: string): string {
  return `.in-${entry}`;
}

/** The name of a read-only copy of what was sent, which is the base of the next stream. */
export function nameSent(volume: string, tag: string): string {
  return `.out-${volume}@${tag}`;
}

/** A stream's tag includes its creation time. */
export function tagStream(tag: string, nowMs: number): string {
  return `${tag}-${Math.floor(nowMs)}`;
}

/** Returns the volume that an entry belongs to, or undefined if it is not a transfer's entry. */
export function volumeOfTransfer(entry: string): string | undefined {
  return /^\.(?:in|out)-([^@]+)/.exec(entry)?.[1];
}

/** Whether the receiver has not ended its transfer within a day. If it comes back later, it gets a full stream. */
export function isAbandoned(entry: string, nowMs: number): boolean {
  return nowMs - Number(/^\.out-.*-(\d+)$/.exec(entry)?.[1]) > dayMs;
}
