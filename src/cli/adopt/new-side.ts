import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { judgeProgress, judgeRunning } from '../../api/instance-progress.ts';
import type { Resource } from '../../api/resource.ts';
import { waitForInstance } from '../instances/wait-for-instance.ts';
import { waitForVolume } from '../volume-access.ts';
import { oldIdAnnotation, oldNameAnnotation, sourceLabel, stageAnnotation, type Stage } from './marks.ts';
import { readCloudInitId } from './old-side.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk } from './plan.ts';
import { nameTaken } from './put-shared.ts';

export type Adopted = Instance | StorageVolume;

export interface PlaceFlags {
  readonly member: string;
  /** `--no-size` makes it false. */
  readonly size?: boolean;
}

export function resourceOf(disk: Disk): Resource<Adopted> {
  return disk.resource;
}

/** Undefined also where something else has its name. */
export async function findAdopted(
  { clusterApi, signal }: Adoption,
  disk: Disk,
): Promise<Adopted | undefined> {
  const stored = await clusterApi.get(resourceOf(disk), disk.object.metadata, signal);
  const marksOf = ({ metadata: { labels, annotations } }: Adopted): string =>
    JSON.stringify([labels?.[sourceLabel], annotations?.[oldNameAnnotation]]);
  const isSame =
    stored !== undefined &&
    marksOf(stored) === marksOf(disk.object) &&
    stored.metadata.annotations?.[oldIdAnnotation] === idOf(disk);
  return isSame ? stored : undefined;
}

export async function requireNameFree(adoption: Adoption, disk: Disk): Promise<void> {
  const stored = await adoption.clusterApi.get(resourceOf(disk), disk.object.metadata, adoption.signal);
  if (stored !== undefined && (await findAdopted(adoption, disk)) === undefined) throw nameTaken(disk);
}

/** The object as it is made: held, on the member that is to have it. */
export async function buildHeld(
  adoption: Adoption,
  disk: Disk,
  { member, size }: PlaceFlags,
): Promise<Adopted> {
  const cloudInit = isInstance(disk) ? await readCloudInitId(adoption, disk) : {};
  const annotations = {
    ...disk.object.metadata.annotations,
    ...cloudInit,
    [oldIdAnnotation]: idOf(disk),
    [stageAnnotation]: 'copying',
  };
  const metadata = { ...disk.object.metadata, annotations };
  if (!isInstance(disk)) {
    const { spec } = disk.object;
    const isSizeless = size === false && spec.contentType === undefined;
    return { ...disk.object, metadata, spec: { ...spec, member, ...(isSizeless && { size: undefined }) } };
  }
  const spec = structuredClone(disk.object.spec);
  if (size === false && spec.type !== 'virtual-machine') {
    const inherited =
      Object.entries(disk.original.expanded_devices ?? {}).find(([, { path }]) => path === '/')?.[0] ?? '';
    const pool =
      disk.needs.find(({ old }) => old.kind === 'pool')?.object.metadata.name ?? findProfilePool(disk);
    spec.devices = {
      ...spec.devices,
      [inherited]: {
        type: 'disk',
        disk: { ...spec.devices?.[inherited]?.disk, path: '/', pool, size: undefined },
      },
    };
  }
  return {
    ...disk.object,
    metadata,
    spec: { ...spec, placement: { member } },
  };
}

function findProfilePool({ needs, pool }: Disk): string | undefined {
  return needs.flatMap((one) => one.needs).find(({ old }) => old.kind === 'pool' && old.name === pool)?.object
    .metadata.name;
}

function idOf(disk: Disk): string {
  return (isInstance(disk) ? disk.original.config?.['volatile.uuid'] : undefined) ?? '';
}

/** Until its disk is made and nothing stands in the way of a start. */
export async function waitUntilPrepared(adoption: Adoption, disk: Disk, object: Adopted): Promise<void> {
  if (isInstance(disk))
    await waitForInstance(adoption, object as Instance, { judge: judgeProgress, done: 'is made' }); // as planned
  else await waitForVolume(adoption, object as StorageVolume); // as planned
}

export function setStage(
  { clusterApi, signal }: Adoption,
  disk: Disk,
  stage: Stage,
  spec: object = {},
): Promise<Adopted> {
  const patch = { metadata: { annotations: { [stageAnnotation]: stage } }, spec };
  return clusterApi.mergePatch(resourceOf(disk), disk.object.metadata, patch, {}, signal);
}

export async function waitUntilRunning(adoption: Adoption, object: Adopted, running: boolean): Promise<void> {
  const done = running ? 'runs' : 'is stopped';
  await waitForInstance(adoption, object as Instance, { judge: (seen) => judgeRunning(seen, running), done }); // only instances run
}
