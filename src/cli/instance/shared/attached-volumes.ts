import { listCapturedVolumes } from '../../../api/capture/with-volumes.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { profiles } from '../../../api/generated/resources.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import { expandWithExistingProfiles, type ExpandedInstance } from '../../../api/instance/expand-instance.ts';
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

export interface VolumeFlags {
  readonly withVolumes?: boolean;
  readonly withoutVolumes?: boolean;
}

/** Undefined leaves the choice to the API, which includes the volumes that only the instance writes. */
export function readVolumeFlags({ withVolumes, withoutVolumes }: VolumeFlags): boolean | undefined {
  return withoutVolumes === true ? false : withVolumes;
}
