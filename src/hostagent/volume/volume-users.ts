import { instances, profiles } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { expandInstance } from '../../api/instance/expand-instance.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDriver } from '../instance/driver.ts';

/** Returns the instances that run with a volume, by their names on this host. `path` is the location of its files. */
export async function listVolumeUsers(
  driver: Pick<InstanceDriver, 'list' | 'observe'>,
  path: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const names = await driver.list(signal);
  const observed = await Promise.all(names.map((name) => driver.observe(name, signal)));
  return observed
    .filter((seen) => seen !== undefined)
    .filter(({ state, runsWith }) => {
      if (state === 'Stopped' || runsWith === undefined) return false;
      return (
        runsWith.rootfs === path ||
        runsWith.devices.some((device) => 'base' in device && device.base === path)
      );
    })
    .map(({ name }) => name);
}

/** Returns the names of the instances that may be running with the volume on any member, according to the API. */
export async function listVolumeUsersClusterWide(
  { clusterApi }: Pick<AgentTools, 'clusterApi'>,
  { metadata: { name, namespace = 'default' } }: StorageVolume,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const known = await clusterApi.list(profiles, { namespace }, signal);
  const { items } = await clusterApi.list(instances, { namespace }, signal);
  return items
    .filter(
      ({ status }) =>
        status?.state !== undefined && !['Pending', 'Preparing', 'Stopped'].includes(status.state),
    )
    .filter((instance) => {
      const expansion = expandInstance(instance, (profile) =>
        known.items.find(({ metadata }) => metadata.name === profile),
      );
      return (
        expansion.kind === 'missing' ||
        expansion.instance.devices.values().some(({ disk }) => disk?.volume === name)
      );
    })
    .map(({ metadata }) => metadata.name);
}
