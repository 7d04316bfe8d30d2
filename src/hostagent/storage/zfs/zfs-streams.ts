import { basename } from 'node:path';
import type { SessionRunner } from '../../exec/session.ts';
import { runWithStreamedInput, type StreamedCommand } from '../../exec/stream-command.ts';
import { nameSentBaseCopy, createStreamTag } from '../transfer/transfer-entries.ts';
import type { Disk } from '../block/block-devices.ts';
import { volumeOrImageOfDisk } from '../mounted/disk-names.ts';
import type { StreamCall, StreamPart } from '../mounted/disk-streams.ts';
import { createRandomId, listAncestors, listDatasets, snapshotKinds, isTransferred } from './datasets.ts';
import { cloneSnapshot, listProperties, takeSnapshot, type ZfsDiskContext } from './zfs-disks.ts';
import { rootDatasetOf } from './zfs-tools.ts';

/**
 * The receiver names the parent by its GUID. If the disk does not descend from it, as after a restore, a full
 * stream is sent.
 */
export async function buildZfsSendCommand(
  work: ZfsDiskContext,
  disk: Disk,
  { parent, snapshot, tag }: StreamCall,
): Promise<StreamedCommand> {
  const { datasets } = await listDatasets(work);
  const ancestors = listAncestors(datasets, disk.id);
  const base = ancestors.find(({ guid }) => guid === parent);
  // A snapshot is sent as the ZFS snapshot of its volume that it was cloned from, so that the next stream can build on it.
  const moment =
    snapshot === undefined ? -1 : ancestors.findIndex(({ path }) => path.endsWith(basename(disk.id)));
  const taken = base === undefined || moment < ancestors.indexOf(base) ? ancestors[moment]?.path : undefined;
  const sent = taken ?? (await takeSnapshot(work, disk));
  await cloneSnapshot(work, sent, nameSentBaseCopy(volumeOrImageOfDisk(disk.name), tag));
  return {
    program: 'zfs',
    args: ['send', '--compressed', '--large-block', ...(base === undefined ? [] : ['-i', base.path]), sent],
    doing: `sending ${disk.name}`,
  };
}

/** Each stream becomes a new disk, as a clone of the previous one. ZFS itself removes an interrupted one. */
export async function receiveStream(
  work: ZfsDiskContext,
  sessions: SessionRunner,
  name: string,
  { bases = [], snapshot, source, tag, volume }: StreamPart,
): Promise<Disk> {
  const { datasets } = await listDatasets(work);
  const base = datasets.findLast(
    (one) => [volume, ...bases].includes(volumeOrImageOfDisk(one.disk ?? '')) && isTransferred(one),
  );
  const own = createRandomId();
  const id = `${rootDatasetOf(work.pool)}/${own}`;
  const origin = base === undefined ? [] : ['-o', `origin=${base.path}`];
  const args = ['receive', '-u', ...origin, ...listProperties(name), id + snapshotKinds.received + own];
  const call = {
    kind: 'stream',
    snapshot,
    tag: createStreamTag(tag, work.clock.now()),
    parent: base?.guid,
  } as const;
  const command = { program: 'zfs', args, doing: `receiving ${volume}` };
  await work.listings.change(work.pool, () =>
    runWithStreamedInput(sessions, command, (_output, until) => source(call, until), work.signal),
  );
  return { name, id };
}
