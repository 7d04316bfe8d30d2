import type { InstanceObservation } from '../instance/driver.ts';
import type { FoundRecord } from '../instance/instance-records.ts';

/**
 * A live move leaves two paused VMs. A graceful shutdown would resume this one while the other may run, so it is
 * killed instead.
 */
export function mayBeTwin(
  observed: InstanceObservation | undefined,
  record: FoundRecord | undefined,
): boolean {
  const isPausedMachine = observed?.spec?.machine !== undefined && observed.isFrozen;
  return isPausedMachine && (record === 'unreadable' || record?.move !== undefined);
}
