import type { ObjectWithConditions } from '../conditions.ts';
import type { KubernetesObject } from '../meta.ts';

/** An annotation on an Operation or a Transfer: its requester will grant host access to the copy once the copy has a UID. */
export const awaitsGrantAnnotation = 'muster.dev/awaits-grant';

const grantWaitMs = 60_000;

/** Whether the Operation or Transfer must keep waiting for the copy's grant, instead of failing. */
export function isGrantAwaited(
  job: KubernetesObject,
  { metadata, status }: ObjectWithConditions,
  nowMs: number,
): boolean {
  return (
    job.metadata.annotations?.[awaitsGrantAnnotation] !== undefined &&
    status?.conditions?.some(({ reason }) => reason === 'NotAllowed') === true &&
    nowMs - Date.parse(metadata.creationTimestamp ?? '') < grantWaitMs
  );
}

/** Marks an export, and the instance that is imported from it, whose settings were not accepted where it was exported. */
export const unacceptedSettingsAnnotation = 'muster.dev/unaccepted';
