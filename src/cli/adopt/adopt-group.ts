import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { importDiskByExport, importSnapshotsByExport } from './import-by-export.ts';
import { listDisks, formatSourceDiskName, describeGroup, type AdoptionGroup } from './choose-groups.ts';
import { copySourceDisk, copySourceSnapshots } from './copy-source-disk.ts';
import { revertAdoption } from './revert-adoption.ts';
import { readSavedSourceConfig } from './kept-config.ts';
import { chooseCopyMethod, readIdmapBase } from './find-source-disk-path.ts';
import { isTakenOverStage, stageOf } from './marks.ts';
import {
  buildObjectOnHold,
  findAdoptedObject,
  resourceOf,
  setStage,
  waitUntilPrepared,
  waitUntilRunning,
  type PlacementFlags,
  removeDiskSizeLimit,
} from './new-side.ts';
import { isStopped, stopAndDisableSource, readSourceObject, reenableSource } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import type { Disk, PlannedInstance } from './plan.ts';
import { snapshotAdoptedDisk, listMissingSnapshots } from './snapshots.ts';

export interface TakeOverFlags extends PlacementFlags {
  readonly force?: boolean;
  /** Whether snapshots are adopted too. False with `--no-snapshots`. */
  readonly snapshots?: boolean;
  /** Only prepare, without stopping any instance. */
  readonly prepare?: boolean;
}

/** Each step checks both sides to see whether it is already done, so the next run finishes a killed one. */
export async function adoptGroup(
  adoption: Adoption,
  group: AdoptionGroup,
  flags: TakeOverFlags,
): Promise<void> {
  const rest = await findUnadoptedDisks(adoption, group);
  const late = rest.instances.find(
    ({ original, volumes }) =>
      readSavedSourceConfig(original) === undefined && volumes.some((one) => !rest.volumes.includes(one)),
  );
  if (late !== undefined)
    throw new Error(
      `${formatSourceDiskName(late)} uses the original of a volume that was already adopted; detach the volume in the source`,
    );
  for (const disk of listDisks(rest)) await copyAhead(adoption, disk, flags);
  if (flags.prepare === true) {
    console.error(`${describeGroup(group)}: prepared; nothing was stopped`);
    return;
  }
  const startMs = performance.now();
  let isReleased = listDisks(rest).length < listDisks(group).length;
  try {
    const { isShared, ran } = await stopAndCopy(adoption, rest, flags);
    isReleased = true;
    await release(adoption, rest, ran);
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
    console.error(
      `${describeGroup(group)}: adopted ${isShared ? 'without copying' : 'by copying'}, with ${seconds} s of downtime`,
    );
  } catch (error) {
    console.error(`${describeGroup(group)}: ${describeError(error)}; rolling back`);
    const lasting = { ...adoption, signal: adoption.lasting };
    // While the adopted objects are still on hold, roll back without the cluster, which may be the cause of the failure.
    if (isReleased) await revertAdoption(lasting, group);
    else for (const instance of group.instances) await reenableSource(lasting, instance);
    throw new Error(`${describeGroup(group)}: not adopted; the source is unchanged`);
  }
}

/**
 * Returns the disks that are not adopted yet; adopted ones are never filled again. A killed run can leave a group partly
 * adopted.
 */
export async function findUnadoptedDisks(adoption: Adoption, group: AdoptionGroup): Promise<AdoptionGroup> {
  const keep = async <T extends Disk>(disks: readonly T[]): Promise<readonly T[]> => {
    const found = await Promise.all(disks.map((disk) => findAdoptedObject(adoption, disk)));
    return disks.filter((_, index) => !isTakenOverStage(stageOf(found[index])));
  };
  return { instances: await keep(group.instances), volumes: await keep(group.volumes) };
}

/** Does all the work that is possible while the original runs. */
async function copyAhead(adoption: Adoption, disk: Disk, flags: TakeOverFlags): Promise<void> {
  const found = await findAdoptedObject(adoption, disk);
  const made =
    found ??
    (await adoption.clusterApi.create(
      resourceOf(disk),
      await buildObjectOnHold(adoption, disk, flags),
      adoption.signal,
    ));
  if (found !== undefined && flags.size === false) await removeDiskSizeLimit(adoption, disk, flags);
  await waitUntilPrepared(adoption, disk, made).catch((error: unknown) => {
    if (!describeError(error).includes('project quotas')) throw error;
    throw new Error(
      `${formatSourceDiskName(disk)} has a size, and its target pool has no quotas; pass --no-size, or choose another pool with --map`,
    );
  });
  if (stageOf(found) === 'undone') {
    const name = `undone-${Math.round(systemClock.now() / 1_000)}`;
    await snapshotAdoptedDisk(adoption, disk, { name, description: 'State after "muster adopt undo".' });
    console.error(`${formatSourceDiskName(disk)}: its previous content is in the snapshot ${name}`);
    await setStage(adoption, disk, 'copying');
  }
  if (flags.snapshots !== false) await bringSnapshots(adoption, disk);
  if (chooseCopyMethod(adoption, disk) !== 'export') await copySourceDisk(adoption, disk, 'changing');
}

async function bringSnapshots(adoption: Adoption, disk: Disk): Promise<void> {
  const missing = await listMissingSnapshots(adoption, disk);
  const areReadable =
    chooseCopyMethod(adoption, disk) === 'folders' &&
    missing.every(({ original }) => readIdmapBase(original) !== undefined);
  await (areReadable ? copySourceSnapshots : importSnapshotsByExport)(adoption, disk, missing);
}

async function stopAndCopy(adoption: Adoption, group: AdoptionGroup, { force = false }: TakeOverFlags) {
  const ran = new Set<PlannedInstance>();
  for (const instance of group.instances)
    if (await stopAndDisableSource(adoption, instance, force)) ran.add(instance);
  const before = await describeRest(adoption, group);
  const shared = [];
  for (const disk of listDisks(group)) {
    const isExported = chooseCopyMethod(adoption, disk) === 'export';
    if (isExported) await importDiskByExport(adoption, disk);
    shared.push(!isExported && (await copySourceDisk(adoption, disk, 'last')));
  }
  if ((await describeRest(adoption, group)) !== before)
    throw new Error('the original was started during the adoption');
  return { isShared: shared.every(Boolean), ran };
}

async function release(
  adoption: Adoption,
  group: AdoptionGroup,
  ran: ReadonlySet<PlannedInstance>,
): Promise<void> {
  for (const volume of group.volumes) await setStage(adoption, volume, 'taken', { hold: null });
  const started = [];
  for (const instance of group.instances) {
    const object = await setStage(adoption, instance, 'taken', { hold: null, running: ran.has(instance) });
    if (ran.has(instance)) started.push(object);
  }
  for (const object of started) await waitUntilRunning(adoption, object, true);
}

/** Returns the originals' last start times, so that a start in between can be detected. Throws if one is running. */
async function describeRest(adoption: Adoption, { instances }: AdoptionGroup): Promise<string> {
  const originals = await Promise.all(instances.map((instance) => readSourceObject(adoption, instance)));
  const awake = originals.find(
    (original) => !isStopped(original) || readSavedSourceConfig(original) === undefined,
  );
  if (awake !== undefined) throw new Error(`the original of ${awake.name} was started during the adoption`);
  return originals.map((original) => original.last_used_at).join();
}
