import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { findBackupRestoreClaim } from '../api/instance/claim.ts';
import { isHeldForHandover } from '../api/placement/move.ts';
import { isHostError } from '../hostagent/exec/host-error.ts';
import type { InstanceDriver, InstanceObservation } from '../hostagent/instance/driver.ts';
import { instanceHostName } from '../hostagent/shared/instance-names.ts';

/** Calls `open` with the instance's name on this host. Throws a user-facing error if the instance's state prevents that. */
export async function openInstance<T>(
  driver: Pick<InstanceDriver, 'observe'>,
  { metadata: { name, namespace = 'default', uid }, status }: Instance,
  open: (hostName: string, observed: InstanceObservation) => Promise<T>,
  when: 'also stopped' | 'in any state' | 'only running' = 'only running',
): Promise<T> {
  const hostName = instanceHostName(namespace, name);
  const notRunning = (): Error =>
    apiError('Conflict', `instance ${name} is not running: "muster start ${name}" starts it`);
  // Writes to the disk would now be lost, because it is being moved or renamed.
  if (isHeldForHandover({ status }) && when !== 'in any state')
    throw apiError('Conflict', `instance ${name} is being moved or renamed; try again when that is done`);
  const claim = findBackupRestoreClaim({ status });
  if (claim?.keepsStopped === true && when !== 'in any state')
    throw apiError('Conflict', `instance ${name} is claimed by ${claim.holder}; try again when that is done`);
  const observed = await driver.observe(hostName, new AbortController().signal);
  // A recreated instance has the name of the deleted one, which may still exist on this host.
  if (observed === undefined || observed.uid !== uid) throw notRunning();
  if (when === 'only running' && observed.state !== 'Running') throw notRunning();
  if (observed.isFrozen && when !== 'in any state') {
    throw apiError('Conflict', `instance ${name} is frozen: "muster unfreeze ${name}" resumes it`);
  }
  try {
    return await open(hostName, observed);
  } catch (error) {
    if (isHostError(error, 'Busy', 'NotFound')) throw notRunning();
    if (isHostError(error, 'NotSupported', 'Unavailable'))
      throw apiError('Conflict', `instance ${name}: ${error.message.replace(/^\[\w+\] /, '')}`);
    if (isHostError(error, 'InUse'))
      throw apiError('Conflict', `the console of ${name} is in use by another client`);
    throw error;
  }
}
