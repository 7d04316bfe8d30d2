import type { InstanceObservation } from '../instance/driver.ts';
import type { FoundRecord } from '../instance/instance-records.ts';

/**
 * Whether the VM may be one of the two paused VMs that a live move leaves. Such a VM is killed, because a graceful
 * shutdown would resume it while the other one may be running.
 */
export function mayBeTwin(
  observed: InstanceObservation | undefined,
  record: FoundRecord | undefined,
): boolean {
  const isPausedMachine = observed?.spec?.machine !== undefined && observed.isFrozen;
  return isPausedMachine && (record === 'unreadable' || record?.move !== undefined);
}
