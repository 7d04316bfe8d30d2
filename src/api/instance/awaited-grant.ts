import type { Conditioned } from '../conditions.ts';
import type { KubernetesObject } from '../meta.ts';

/** On an Operation or a Transfer: its requester grants host access to the copy once that exists and has a UID. */
export const awaitsGrantAnnotation = 'muster.dev/awaits-grant';

const grantWaitMs = 60_000;

/** Whether the job must not fail yet, although its copy lacks a grant. */
export function isGrantAwaited(
  job: KubernetesObject,
  { metadata, status }: Conditioned,
  nowMs: number,
): boolean {
  return (
    job.metadata.annotations?.[awaitsGrantAnnotation] !== undefined &&
    status?.conditions?.some(({ reason }) => reason === 'NotAllowed') === true &&
    nowMs - Date.parse(metadata.creationTimestamp ?? '') < grantWaitMs
  );
}
