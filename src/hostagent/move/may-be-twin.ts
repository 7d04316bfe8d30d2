import type { InstanceObservation } from '../instance/driver.ts';
import type { FoundRecord } from '../instance/instance-records.ts';

/** A live move leaves two paused machines. A shutdown would wake this one while the other may run, so it gets no time for one. */
export function mayBeTwin(
  observed: InstanceObservation | undefined,
  record: FoundRecord | undefined,
): boolean {
  const isPausedMachine = observed?.spec?.machine !== undefined && observed.isFrozen;
  return isPausedMachine && (record === 'unreadable' || record?.move !== undefined);
}
