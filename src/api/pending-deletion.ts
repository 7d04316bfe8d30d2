import { valueAt } from '../base/json-object.ts';
import { restoredByAnnotation } from './cluster/backup.ts';
import { findCondition, type ObjectWithConditions } from './conditions.ts';
import type { Instance } from './generated/instance.ts';
import { musterGroup, type KubernetesObject } from './meta.ts';
import { inUseFinalizer } from './names.ts';

/*
 * An object that is deleted while instances use it keeps serving them normally until the last one is gone. Controllers
 * check which instances may still start using it, and hosts check whether they may remove its parts.
 */

/**
 * Whether the instance may not start to use an object because that object is being deleted. An instance that already has its
 * root disk may still use it.
 */
export function isUseBlockedByDeletion(
  instance: Pick<Instance, 'metadata' | 'status'>,
  used: KubernetesObject,
): boolean {
  const isNew = instance.status?.imageDigest === undefined && !isRestoredIntoPool(instance, used);
  return used.metadata.deletionTimestamp !== undefined && isNew;
}

/** A deleted pool stays for the disks in its trash, so it still takes them back. */
export function isRestoredIntoPool(
  { metadata }: Pick<KubernetesObject, 'metadata'>,
  used: KubernetesObject,
): boolean {
  return (
    used.kind === 'StoragePool' &&
    metadata.annotations?.[restoredByAnnotation] !== undefined &&
    !mayTearDown(used)
  );
}

/** Whether a deleted object may be torn down: its controller has checked since the deletion that nothing refers to it. */
export function mayTearDown({ metadata, status }: ObjectWithConditions): boolean {
  const inUse = findCondition(status, 'InUse');
  if (metadata.deletionTimestamp === undefined || inUse === undefined) return false;
  // Ignore a result from before the deletion, because an instance may have started using the object since.
  if ((inUse.observedGeneration ?? metadata.generation) !== metadata.generation) return false;
  return inUse.status === 'False' || inUse.reason === 'CleaningUp';
}

export interface DeletionWait {
  readonly text: string;
  /** Whether it needs something else than time. */
  readonly isBlocked: boolean;
}

/** Says what an object that is being deleted waits for. `isOffline` is about the member that has its disk. */
export function describeDeletionWait(object: ObjectWithConditions, isOffline: boolean): DeletionWait {
  const { finalizers = [] } = object.metadata;
  const inUse = findCondition(object.status, 'InUse');
  if (inUse?.status === 'True' && finalizers.includes(inUseFinalizer)) {
    const text = inUse.message.replace(/^Deleting: /, '');
    if (inUse.reason !== 'CleaningUp') return { text: `it is ${text}`, isBlocked: true };
    const parts = (valueAt(object, ['status', 'members']) ?? []) as readonly MemberPart[]; // as all kinds with holders have it
    const failed = parts.find(({ state, message }) => state === 'Deleting' && message !== undefined);
    return failed === undefined
      ? { text: `it is ${text}`, isBlocked: false }
      : { text: `member ${failed.name} reports: ${failed.message ?? ''}`, isBlocked: true };
  }
  const member = valueAt(object, ['status', 'member']);
  const foreign = listForeignFinalizers(object);
  if (foreign.length > 0)
    return { text: `it waits for the finalizer ${foreign.join(', ')}`, isBlocked: true };
  if (typeof member === 'string')
    return {
      text: `it waits for member ${member}${isOffline ? ', which is offline' : ''}`,
      isBlocked: isOffline,
    };
  const contents = findCondition(object.status, 'NamespaceContentRemaining')?.message;
  const rest = finalizers.length === 0 ? 'its contents' : `the finalizer ${finalizers.join(', ')}`;
  return { text: `it waits for ${rest}${contents === undefined ? '' : ` (${contents})`}`, isBlocked: false };
}

/** Returns the finalizers that another program has to remove. */
export function listForeignFinalizers({
  metadata: { finalizers = [] },
}: Pick<KubernetesObject, 'metadata'>): readonly string[] {
  return finalizers.filter((one) => !one.startsWith(`${musterGroup}/`));
}

interface MemberPart {
  readonly name: string;
  readonly state?: string;
  readonly message?: string;
}
