import { hash, randomBytes } from 'node:crypto';

import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { readCommandLines } from '../../exec/stream-command.ts';
import type { Disk } from '../block/block-devices.ts';
import type { ChangedRange } from '../change-tracked-snapshot.ts';
import { runLvmReport, type VolumeGroupContext } from './lvm-commands.ts';

// A thin pool has one metadata snapshot. The marker shows that an existing one is Muster's, and was left by a killed run.
const dumpScript = `
set -e
exec 9>"$3.lock"
flock 9
if [ -e "$3" ] || [ "$4" = true ]; then dmsetup message "$1-tpool" 0 release_metadata_snap 2>/dev/null || :; fi
dmsetup message "$1-tpool" 0 reserve_metadata_snap || {
  echo "if no other program uses the metadata snapshot, run: dmsetup message $1-tpool 0 release_metadata_snap" >&2
  exit 1
}
touch "$3"
trap 'dmsetup message "$1-tpool" 0 release_metadata_snap && rm "$3"' EXIT
thin_dump --metadata-snap --dev-id "$2" "/dev/mapper/$1_tmeta"
`;

const sectorBytes = 512;

/**
 * Lists the mappings of a thin snapshot. It needs no baseline: the kernel moves each block at its first write after a snapshot,
 * even if that snapshot is gone, and records the time.
 */
export async function* listThinMappings(
  group: VolumeGroupContext,
  sessions: SessionRunner,
  snapshot: Disk,
): AsyncGenerator<ChangedRange> {
  const { isOwn, name, signal, thinPool = '', uuid } = group;
  const [row] = await runLvmReport(group, 'lvs', 'thin_id', snapshot.id);
  const device = [name, thinPool].map((part) => part.replaceAll('-', '--')).join('-');
  const args = [
    '-c',
    dumpScript,
    'dump',
    device,
    row?.['thin_id'] ?? '',
    `/run/muster-thin-${uuid}`,
    `${isOwn}`,
  ];
  const command = { program: 'sh', args, doing: `listing the blocks of ${snapshot.name}` };
  yield* parseThinDump(readCommandLines(sessions, command, signal));
}

/** Throws unless the mappings add up to the device's own count, because a skipped one could hide a change. */
export async function* parseThinDump(lines: AsyncIterable<string>): AsyncGenerator<ChangedRange> {
  let blockBytes = Number.NaN;
  let createdAt = Number.NaN;
  let unlisted = Number.NaN;
  for await (const line of lines) {
    const read = (key: string): number => Number(new RegExp(` ${key}="(\\d+)"`).exec(line)?.[1]);
    const [, tag] = /<(\w+)/.exec(line) ?? [];
    if (tag === 'superblock') blockBytes = sectorBytes * read('data_block_size');
    if (tag === 'device') {
      createdAt = read('creation_time');
      unlisted = read('mapped_blocks');
    }
    if (tag !== 'range_mapping' && tag !== 'single_mapping') continue;
    const first = read('origin_(?:begin|block)');
    const count = tag === 'range_mapping' ? read('length') : 1;
    // Mounting has written to the snapshot itself. Its volume may get the same block at the same time, with other content.
    const identity =
      read('time') < createdAt ? `${read('time')} ${read('data_(?:begin|block)') - first}` : randomBytes(8);
    unlisted -= count;
    yield {
      offset: first * blockBytes,
      lengthBytes: count * blockBytes,
      version: hash('sha256', identity, 'buffer').readUIntBE(0, 6),
    };
  }
  if (unlisted !== 0)
    throw new HostError(
      'NotSupported',
      'reading the output of thin_dump: its mappings do not match their count',
    );
}
