import { valueAt } from '../base/json-object.ts';
import type { ProgressAmount } from './formats/progress.ts';

/** Returns the bytes of the copy that an object's status reports: that of its move, or else its own. */
export function findByteProgress(
  object: { readonly status?: unknown } | undefined,
): ProgressAmount | undefined {
  const found =
    valueAt(object, ['status', 'move', 'byteProgress']) ?? valueAt(object, ['status', 'byteProgress']);
  return found as ProgressAmount | undefined; // each CRD gives this field the same schema
}
