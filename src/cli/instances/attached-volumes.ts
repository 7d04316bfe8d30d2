import type { Instance } from '../../api/generated/instance.ts';
import { profiles } from '../../api/generated/resources.ts';
import { expandPresent, type ExpandedInstance } from '../../api/instance/expand-instance.ts';
import { plainLine } from '../../base/plain-line.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { listIfAllowed } from './require-existing.ts';

/** With those of its profiles that the user may see. */
export async function readExpanded(
  connection: ClusterConnection,
  instance: Instance,
): Promise<ExpandedInstance> {
  const known = await listIfAllowed(connection, profiles, connection.namespace);
  return expandPresent(instance, (name) => known?.find(({ metadata }) => metadata.name === name));
}

/** Such as `data at /srv`. */
export function describeVolumes({ devices }: ExpandedInstance): readonly string[] {
  return [...devices.values()].flatMap(({ disk }) =>
    disk?.volume === undefined
      ? []
      : [disk.path === undefined ? disk.volume : `${disk.volume} at ${disk.path}`],
  );
}

/** For commands that take the root disk alone, where people may think of all that they see inside. */
export async function reportVolumes(
  connection: ClusterConnection,
  instance: Instance,
  fate: string,
): Promise<void> {
  for (const volume of describeVolumes(await readExpanded(connection, instance)))
    console.error(`note: volume ${plainLine(volume)} ${fate}`);
}
