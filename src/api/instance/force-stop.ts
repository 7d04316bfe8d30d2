import type { Instance, InstanceStatus } from '../generated/instance.ts';
import { readStay } from '../placement/evacuation.ts';

/** Names the run of an Instance that gets no time to shut down. It means nothing to later runs, so nobody has to remove it. */
export const forceStopAnnotation = 'muster.dev/force-stop';

export function forceStopAnnotations(status: InstanceStatus | undefined): Record<string, string> {
  return { [forceStopAnnotation]: nameRun(status) };
}

/** Whether it is killed at once when it has to stop. */
export function isStopForced({ metadata, status }: Instance): boolean {
  if (readStay({ status }).hold === 'Kill') return true;
  return status?.pid !== undefined && metadata.annotations?.[forceStopAnnotation] === nameRun(status);
}

/** Identifies one run of an instance, from a start to the next stop. */
export function nameRun({ pid = 0, startedAt = '' }: InstanceStatus = {}): string {
  return `${pid}@${startedAt}`;
}
