import type { Instance } from '../generated/instance.ts';

/**
 * `Waiting`: nothing has happened to the former instance. `HandingOver`: the rename runs to its end. `HandedOver`: only
 * `spec.renamedFrom` is left to remove. `SourceGone` and `Withdrawn`: the former instance or that field was removed first.
 */
export type RenameStage = 'Done' | 'HandedOver' | 'HandingOver' | 'SourceGone' | 'Waiting' | 'Withdrawn';

/** `former` is the instance that the rename is bound to, if it still exists. */
export function findRenameStage(former: Instance | undefined, successor: Instance): RenameStage {
  const { metadata, spec, status } = successor;
  const isPlaced = status?.renamedFrom !== undefined;
  if (isPlaced && status.imageDigest !== undefined) {
    if (former !== undefined) return 'HandingOver';
    return spec.renamedFrom === undefined ? 'Done' : 'HandedOver';
  }
  if (spec.renamedFrom === undefined) return 'Withdrawn';
  if (former === undefined || former.metadata.deletionTimestamp !== undefined) return 'SourceGone';
  const promised = former.status?.renamedTo;
  return isPlaced || (promised !== undefined && promised.uid === metadata.uid) ? 'HandingOver' : 'Waiting';
}

/** Whether the new instance can be deleted without touching a disk. */
export function canRollBackRename(former: Instance | undefined, successor: Instance): boolean {
  const stage = findRenameStage(former, successor);
  return (stage === 'Waiting' || stage === 'SourceGone') && successor.status?.member === undefined;
}
