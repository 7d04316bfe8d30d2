import type { InstanceObservation } from '../instance/driver.ts';
import type { FoundRecord } from '../storage/instance-records.ts';

/**
 * Whether the VM may be paused by a live move, with a twin on the other member. Such a VM is killed, because a graceful
 * shutdown would resume it while its twin may be running.
 */
export function mayBePausedByMove(
  observed: InstanceObservation | undefined,
  record: FoundRecord | undefined,
): boolean {
  const isPausedMachine = observed?.spec?.machine !== undefined && observed.isFrozen;
  return isPausedMachine && (record === 'unreadable' || record?.move !== undefined);
}
