import { channel } from 'node:diagnostics_channel';
import type { Logger } from '../../base/logger.ts';

/** Gets a text for each write. The tests subscribe to it, and fail on any. */
export const unlistedWrites = channel('muster:unlisted-write');

export function reportUnlistedWrites(logger: Logger, writes: readonly string[]): void {
  for (const write of writes) {
    logger.warn({ write }, 'overruled a manifest in a field that src/api/declared/writes.yaml does not list');
    unlistedWrites.publish(write);
  }
}
