import { valueAt } from '../base/json-object.ts';

/** How much of some work is done. A status has it as `byteProgress`, beside a message that says the same in words. */
export interface ProgressAmount {
  readonly done: number;
  readonly total?: number | undefined;
}

/** Returns the bytes of the copy that an object's status reports: that of its move, or else its own. */
export function findByteProgress(
  object: { readonly status?: unknown } | undefined,
): ProgressAmount | undefined {
  const found =
    valueAt(object, ['status', 'move', 'byteProgress']) ?? valueAt(object, ['status', 'byteProgress']);
  return found as ProgressAmount | undefined; // each CRD gives this field the same schema
}
