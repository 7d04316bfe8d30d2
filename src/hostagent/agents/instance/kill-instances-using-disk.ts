import { formatKey } from '../../../api/resource.ts';
import type { AgentTools } from '../../shared/agent-tools.ts';
import { listVolumeUsers } from '../../volume/volume-users.ts';
import type { InstanceDriver } from '../../instance/driver.ts';
import type { InstanceInformers } from '../../instance/instance-tools.ts';
import { parseInstanceHostName } from '../../shared/instance-names.ts';

interface EndDiskUsersDeps extends Pick<AgentTools, 'events'>, Pick<InstanceInformers, 'instances'> {
  readonly driver: InstanceDriver;
}

/** Kills the instances that use a volume that can no longer be read or written. They restart as after any crash. */
export async function killInstancesUsingDisk(
  { driver, events, instances }: EndDiskUsersDeps,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  for (const name of await listVolumeUsers(driver, path, signal)) {
    const key = parseInstanceHostName(name);
    const stored = key && instances.get(formatKey(key));
    // An ephemeral instance is deleted if it exits without a stop request, so a stop is requested first. The request counts
    // even if the instance cannot respond.
    if (stored?.spec.ephemeral === true)
      await driver.apply({ action: 'requestStop', name }, signal).catch(() => undefined);
    await driver.apply({ action: 'kill', name }, signal);
    if (stored !== undefined)
      events.record(
        stored,
        'Warning',
        'DiskSevered',
        'was killed: the process that served one of its disks exited',
      );
  }
}
