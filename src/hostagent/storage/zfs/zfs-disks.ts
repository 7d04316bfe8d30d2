import { humanizeBytes } from '../../../api/formats/quantity.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Turns } from '../../../base/turns.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { Disk, DiskListing } from '../block/block-devices.ts';
import { subjectOf } from '../mounted/disk-names.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { doomedName, drawId, isSnapshot, listDatasets, nameProperty, snapshotKinds } from './datasets.ts';
import { planSweep } from './plan-sweep.ts';
import { change, hasSaid, runScript, topOf, zpoolOf, type ZfsWork } from './zfs-tools.ts';

export interface DiskWork extends ZfsWork {
  readonly clock: Clock;
  /** Serializes access to each pool's snapshots, because a sweep moves them and removes those without a clone. */
  readonly turns: Turns;
}

// The kernel has figures of a dataset for as long as any mount namespace has it.
const busyScript = `
for try in 1 2 3 4 5 6 7 8 9 10; do
  grep -qsF -- "$2" /proc/spl/kstat/zfs/"$1"/objset-* || exit 0
  sleep 0.2
done
echo busy
`;

export async function listDisks(work: DiskWork): Promise<DiskListing> {
  const { datasets, ...marked } = await listDatasets(work);
  const disks = datasets
    .filter((one) => !isSnapshot(one))
    .flatMap(({ disk, path }) =>
      disk === undefined || disk === doomedName ? [] : [{ name: disk, id: path }],
    );
  return { ...marked, disks, hasLeftovers: planSweep(datasets, work.clock.now()).length > 0 };
}

export async function createDisk(work: ZfsWork, name: string, how: readonly string[] = []): Promise<Disk> {
  const id = `${topOf(work.pool)}/${drawId()}`;
  await change(work, 'create', ...how, ...listProperties(name), id);
  return { name, id };
}

/** The origin of a volume's snapshot ends with the id of that snapshot, which says that the two hold the same. */
export function cloneDisk(work: DiskWork, from: Disk, name: string): Promise<Disk> {
  const own = drawId();
  const ofOrigin = from.name === subjectOf(name) ? own : drawId();
  return work.turns.take(work.pool.uid, work.signal, async () =>
    cloneSnapshot(work, await takeSnapshot(work, from, ofOrigin), name, own),
  );
}

/** Answers its path. Only in the pool's turn, in which it has to get a clone. */
export async function takeSnapshot(work: ZfsWork, { id }: Disk, own = drawId()): Promise<string> {
  const path = id + snapshotKinds.origin + own;
  await change(work, 'snapshot', path);
  return path;
}

export async function cloneSnapshot(
  work: ZfsWork,
  origin: string,
  name: string,
  own = drawId(),
): Promise<Disk> {
  const id = `${topOf(work.pool)}/${own}`;
  await change(work, 'clone', ...listProperties(name), origin, id);
  return { name, id };
}

/** With `volmode=dev` the kernel ignores a guest's partition table. Only pools in block mode pass it on. */
export function listProperties(name: string): readonly string[] {
  return ['-o', `${nameProperty}=${name}`, ...(isRawDisk(name) ? ['-o', 'volmode=dev'] : [])];
}

export function renameDisk(work: ZfsWork, { id }: Disk, name: string): Promise<void> {
  return change(work, 'set', `${nameProperty}=${name}`, id);
}

export async function removeDisk(work: DiskWork, disk: Disk): Promise<void> {
  await renameDisk(work, disk, doomedName).catch(async (error: unknown) => {
    // A zpool that is full takes no new name, and this is how it gets room again.
    if (!isHostError(error, 'NoSpace')) throw error;
    await change(work, 'destroy', '-r', disk.id);
  });
  await sweep(work);
}

/** What ZFS refuses, as while it is being sent or somebody holds it, stays a leftover: the pool works on. */
export function sweep(work: DiskWork): Promise<void> {
  return work.turns.take(work.pool.uid, work.signal, async () => {
    const refused = new Set<string>();
    for (;;) {
      const { mark, datasets } = await listDatasets(work);
      const next = planSweep(datasets, work.clock.now()).find((args) => !refused.has(args.join(' ')));
      if (mark !== work.pool.uid || next === undefined) return;
      await change(work, ...next).catch((error: unknown) => {
        if (!isHostError(error, 'CommandFailed', 'NoSpace')) throw error;
        refused.add(next.join(' '));
      });
    }
  });
}

export async function requireUnused(work: ZfsWork, { id, name }: Disk): Promise<void> {
  if ((await runScript(work, busyScript, zpoolOf(work.pool), id)) !== '')
    throw new HostError('Busy', `unmapping ${name}: ${id} is still mounted`);
}

/** Of what it holds itself: snapshots do not count. */
export async function limitDisk(work: ZfsWork, { id }: Disk, sizeBytes: number | undefined): Promise<void> {
  await change(work, 'set', `refquota=${sizeBytes ?? 'none'}`, id).catch((error: unknown) => {
    if (sizeBytes === undefined || !hasSaid(error, /less than current used/)) throw error;
    throw new HostError(
      'NoSpace',
      `limiting a volume to ${humanizeBytes(sizeBytes)}: it contains more than that; delete files first`,
    );
  });
}
