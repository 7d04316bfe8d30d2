import { findCondition, type Conditioned } from './conditions.ts';
import type { Instance } from './generated/instance.ts';
import type { KubernetesObject } from './meta.ts';

/*
 * What is deleted while instances use it goes on serving them, as if nobody had said anything, until the last is gone.
 * Controllers ask who may still begin to use it, hosts whether its parts may go.
 */

/** Only to instances that have no root disk yet: the others were made with what they refer to. */
export function isClosedTo(
  { status }: Pick<Instance, 'status'>,
  { metadata }: Pick<KubernetesObject, 'metadata'>,
): boolean {
  return metadata.deletionTimestamp !== undefined && status?.imageDigest === undefined;
}

/** Its controller has looked since the deletion, and found nobody who still refers to it. */
export function mayTearDown({ metadata, status }: Conditioned): boolean {
  const inUse = findCondition(status, 'InUse');
  if (metadata.deletionTimestamp === undefined || inUse === undefined) return false;
  // What was found before the deletion is no answer: an instance may have come in between.
  if ((inUse.observedGeneration ?? metadata.generation) !== metadata.generation) return false;
  return inUse.status === 'False' || inUse.reason === 'CleaningUp';
}
