import type { Instance } from '../../../api/generated/instance.ts';
import { profiles } from '../../../api/generated/resources.ts';
import { expandPresent, type ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { plainLine } from '../../../base/plain-line.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { listIfAllowed } from './require-existing.ts';

/** Expands the instance with those of its profiles that the user may list. */
export async function readExpanded(
  connection: ClusterConnection,
  instance: Instance,
): Promise<ExpandedInstance> {
  const known = await listIfAllowed(connection, profiles, connection.namespace);
  return expandPresent(instance, (name) => known?.find(({ metadata }) => metadata.name === name));
}

/** Returns a description of each attached volume, such as `data at /srv`. */
export function describeVolumes({ devices }: ExpandedInstance): readonly string[] {
  return [...devices.values()].flatMap(({ disk }) =>
    disk?.volume === undefined
      ? []
      : [disk.path === undefined ? disk.volume : `${disk.volume} at ${disk.path}`],
  );
}

/** Prints a note for each volume, for commands that take only the root disk: users may expect everything that is mounted. */
export async function reportVolumes(
  connection: ClusterConnection,
  instance: Instance,
  fate: string,
): Promise<void> {
  for (const volume of describeVolumes(await readExpanded(connection, instance)))
    console.error(`note: volume ${plainLine(volume)} ${fate}`);
}
