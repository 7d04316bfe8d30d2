import { findCondition, type ObjectWithConditions } from './conditions.ts';
import type { Instance } from './generated/instance.ts';
import type { KubernetesObject } from './meta.ts';

/*
 * An object that is deleted while instances use it keeps serving them normally until the last one is gone. Controllers
 * check which instances may still start using it, and hosts check whether they may remove its parts.
 */

/**
 * Whether the instance may not start to use an object because that object is being deleted. An instance that already has its
 * root disk may still use it.
 */
export function isUseBlockedByDeletion(
  { status }: Pick<Instance, 'status'>,
  { metadata }: Pick<KubernetesObject, 'metadata'>,
): boolean {
  return metadata.deletionTimestamp !== undefined && status?.imageDigest === undefined;
}

/** Whether a deleted object may be torn down: its controller has checked since the deletion that nothing refers to it. */
export function mayTearDown({ metadata, status }: ObjectWithConditions): boolean {
  const inUse = findCondition(status, 'InUse');
  if (metadata.deletionTimestamp === undefined || inUse === undefined) return false;
  // Ignore a result from before the deletion, because an instance may have started using the object since.
  if ((inUse.observedGeneration ?? metadata.generation) !== metadata.generation) return false;
  return inUse.status === 'False' || inUse.reason === 'CleaningUp';
}
