import { ignoreReasons } from '../../../api/api-error.ts';
import { listCapturedVolumes } from '../../../api/capture/with-volumes.ts';
import { describeMissingFeature, lacksFeature } from '../../../api/cluster/features.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { profiles, clusters } from '../../../api/generated/resources.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import { expandWithExistingProfiles, type ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { clusterName } from '../../../api/names.ts';
import { sanitizeLine } from '../../../base/sanitize-line.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { listIfAllowed } from './require-existing.ts';

/** Expands the instance with those of its profiles that the user may list. */
export async function readExpandedInstance(
  connection: ClusterConnection,
  instance: Instance,
): Promise<ExpandedInstance> {
  const known = await listIfAllowed(connection, profiles, connection.namespace);
  return expandWithExistingProfiles(instance, (name) =>
    known?.find(({ metadata }) => metadata.name === name),
  );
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
  exceptIn?: Snapshot,
): Promise<void> {
  const expanded = await readExpandedInstance(connection, instance);
  const included = new Set(listCapturedVolumes(exceptIn).map(({ name }) => name));
  const devices = new Map([...expanded.devices].filter(([, { disk }]) => !included.has(disk?.volume ?? '')));
  for (const volume of describeVolumes({ ...expanded, devices }))
    console.error(`note: volume ${sanitizeLine(volume)} ${fate}`);
}

/** A member of the previous release would ignore the option. A user who may not read the Cluster relies on admission. */
export async function requireWithVolumesFeature(
  { clusterApi, signal }: ClusterConnection,
  command: string,
): Promise<void> {
  const cluster = await clusterApi
    .get(clusters, { name: clusterName }, signal)
    .catch(ignoreReasons('Forbidden'));
  if (lacksFeature(cluster?.status, 'withVolumes'))
    throw new Error(
      `"muster ${command} --with-volumes" ${describeMissingFeature(cluster?.status, 'withVolumes')}`,
    );
}
