import type { Instance, InstanceStatus } from '../generated/instance.ts';
import { readEvacuationRecord } from '../placement/evacuation.ts';

/**
 * An annotation that names one run of an Instance to kill without a graceful shutdown. Later runs ignore it, so it can stay.
 */
export const forceStopAnnotation = 'muster.dev/force-stop';

export function forceStopAnnotations(status: InstanceStatus | undefined): Record<string, string> {
  return { [forceStopAnnotation]: instanceRunId(status) };
}

/** Whether the instance is killed without a graceful shutdown when it has to stop. */
export function isStopForced({ metadata, status }: Instance): boolean {
  if (readEvacuationRecord({ status }).hold === 'Kill') return true;
  return status?.pid !== undefined && metadata.annotations?.[forceStopAnnotation] === instanceRunId(status);
}

/** Identifies one run of an instance, from a start to the next stop. */
export function instanceRunId({ pid = 0, startedAt = '' }: InstanceStatus = {}): string {
  return `${pid}@${startedAt}`;
}
