import { stat } from 'node:fs/promises';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { classifyProgress, evaluateStartStopProgress } from '../../api/instance/instance-progress.ts';
import type { Resource } from '../../api/resource.ts';
import { waitForInstance } from '../instance/shared/wait-for-instance.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitForVolume } from '../volume/volume-access.ts';
import { readSavedSourceConfig } from './kept-config.ts';
import { chooseCopyMethod, findSourceDiskPath } from './find-source-disk-path.ts';
import {
  oldIdAnnotation,
  oldNameAnnotation,
  sourceLabel,
  stageAnnotation,
  type AdoptionStage,
} from './marks.ts';
import { readCloudInitId } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk, type PlannedInstance } from './plan.ts';
import { nameTakenError } from './create-missing-shared-objects.ts';
import { waitWithTimeout } from '../shared/wait-with-timeout.ts';

export type AdoptedObject = Instance | StorageVolume;

export interface PlacementFlags {
  readonly member: string;
  /** False with `--no-size`, which adopts disks without their size limits. */
  readonly size?: boolean;
}

export function resourceOf(disk: Disk): Resource<AdoptedObject> {
  return disk.resource;
}

/** Returns the adopted object. Undefined if there is none, or if an unrelated object has its name. */
export async function findAdoptedObject(
  { clusterApi, signal }: Adoption,
  disk: Disk,
): Promise<AdoptedObject | undefined> {
  const stored = await clusterApi.get(resourceOf(disk), disk.object.metadata, signal);
  const marksOf = ({ metadata: { labels, annotations } }: AdoptedObject): string =>
    JSON.stringify([labels?.[sourceLabel], annotations?.[oldNameAnnotation]]);
  const isSame =
    stored !== undefined &&
    marksOf(stored) === marksOf(disk.object) &&
    stored.metadata.annotations?.[oldIdAnnotation] === idOf(disk);
  return isSame ? stored : undefined;
}

export async function requireNameFree(adoption: Adoption, disk: Disk): Promise<void> {
  const stored = await adoption.clusterApi.get(resourceOf(disk), disk.object.metadata, adoption.signal);
  if (stored !== undefined && (await findAdoptedObject(adoption, disk)) === undefined)
    throw nameTakenError(disk);
}

/** Builds the object to create: placed on its target member, and kept stopped by `spec.hold`. */
export async function buildObjectOnHold(
  adoption: Adoption,
  disk: Disk,
  { member, size }: PlacementFlags,
): Promise<AdoptedObject> {
  const cloudInit = isInstance(disk) ? await readCloudInitId(adoption, disk) : {};
  const annotations = {
    ...disk.object.metadata.annotations,
    ...cloudInit,
    [oldIdAnnotation]: idOf(disk),
    [stageAnnotation]: 'copying',
  };
  const metadata = { ...disk.object.metadata, annotations };
  const requested = await findSize(adoption, disk, size !== false);
  if (!isInstance(disk))
    return { ...disk.object, metadata, spec: { ...disk.object.spec, member, ...requested } };
  const { spec } = disk.object;
  const [root = 'root'] =
    Object.entries(disk.original.expanded_devices ?? {}).find(([, { path }]) => path === '/') ?? [];
  const pool = adoption.nameOf({ kind: 'pool', name: disk.pool });
  const sized = requested && {
    [root]: { type: 'disk', disk: { ...spec.devices?.[root]?.disk, path: '/', pool, ...requested } } as const,
  };
  return {
    ...disk.object,
    metadata,
    spec: { ...spec, devices: { ...spec.devices, ...sized }, placement: { member } },
  };
}

/** Removes the size from an object that an earlier run created with a limit that its pool cannot enforce. */
export async function removeDiskSizeLimit(
  adoption: Adoption,
  disk: Disk,
  flags: PlacementFlags,
): Promise<AdoptedObject> {
  const { spec } = await buildObjectOnHold(adoption, disk, flags);
  const sizes = 'pool' in spec ? { size: spec.size ?? null } : { devices: dropRootSize(spec.devices) };
  return adoption.clusterApi.mergePatch(
    resourceOf(disk),
    disk.object.metadata,
    { spec: sizes },
    {},
    adoption.signal,
  );
}

function dropRootSize(devices: Instance['spec']['devices'] = {}): object {
  const roots = Object.entries(devices).filter(([, { disk }]) => disk?.path === '/');
  return Object.fromEntries(
    roots.map(([name, { type, disk }]) => [name, { type, disk: { ...disk, size: disk?.size ?? null } }]),
  );
}

/** Returns a size to override the planned one, if any. A VM's disk gets its actual size, whatever its settings say. */
async function findSize(
  adoption: Adoption,
  disk: Disk,
  keepsLimit: boolean,
): Promise<{ size: string | undefined } | undefined> {
  const { here, inventory } = adoption;
  const isBlock = isInstance(disk)
    ? disk.object.spec.type === 'virtual-machine'
    : disk.object.spec.contentType === 'block';
  if (!isBlock) return keepsLimit ? undefined : { size: undefined };
  if (here !== undefined && chooseCopyMethod(adoption, disk) === 'folders') {
    const { pid, directory } = here.daemon;
    return {
      size: `${(await stat(`/proc/${pid}/root${directory}/${findSourceDiskPath(disk)}/root.img`)).size}`,
    };
  }
  const said = isInstance(disk)
    ? Object.values(disk.original.expanded_devices ?? {}).find(({ path }) => path === '/')
    : disk.original.config;
  const size =
    said?.['size'] ?? inventory.pools.find(({ name }) => name === disk.pool)?.config?.['volume.size'];
  return size === undefined ? undefined : { size };
}

/** Throws if the original was adopted under another name and renamed since. It must not run beside its adopted copy. */
export async function requireNoAdoptedCopy(adoption: Adoption, instance: PlannedInstance): Promise<void> {
  if (
    readSavedSourceConfig(instance.original) === undefined ||
    (await findAdoptedObject(adoption, instance)) !== undefined
  )
    return;
  const { items } = await adoption.clusterApi.list(instances, {}, adoption.signal);
  const twin = items.find(({ metadata }) => metadata.annotations?.[oldIdAnnotation] === idOf(instance));
  if (twin === undefined) return;
  const { annotations, name, namespace = '' } = twin.metadata;
  throw new UsageError(
    `${instance.original.name} was adopted as ${namespace}/${name} under the name ${annotations?.[oldNameAnnotation] ?? ''}; rename it back, or pass the same --map as before`,
  );
}

function idOf(disk: Disk): string {
  return (isInstance(disk) ? disk.original.config?.['volatile.uuid'] : undefined) ?? '';
}

/** Waits until the disk is created and nothing blocks a start. */
export async function waitUntilPrepared(
  adoption: Adoption,
  disk: Disk,
  object: AdoptedObject,
): Promise<void> {
  if (isInstance(disk))
    await waitForInstance(adoption, object as Instance, { evaluate: classifyProgress, done: 'is created' }); // the plan built this object as an Instance
  else
    await waitWithTimeout(adoption, 'making', `volume ${object.metadata.name}`, (bounded) =>
      waitForVolume(bounded, object as StorageVolume),
    ); // the plan built this object as a StorageVolume
}

export function setStage(
  { clusterApi, signal }: Adoption,
  disk: Disk,
  stage: AdoptionStage,
  spec: object = {},
): Promise<AdoptedObject> {
  const patch = { metadata: { annotations: { [stageAnnotation]: stage } }, spec };
  return clusterApi.mergePatch(resourceOf(disk), disk.object.metadata, patch, {}, signal);
}

export async function waitUntilRunning(
  adoption: Adoption,
  object: AdoptedObject,
  running: boolean,
): Promise<void> {
  const done = running ? 'runs' : 'is stopped';
  await waitForInstance(adoption, object as Instance, {
    evaluate: (seen) => evaluateStartStopProgress(seen, running),
    done,
  }); // only instances run
}
