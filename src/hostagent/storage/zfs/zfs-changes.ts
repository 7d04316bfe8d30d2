import { basename } from 'node:path';

import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { readCommandLines } from '../../exec/stream-command.ts';
import type { ChangeTracker, Disk } from '../block/block-devices.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { type ChangedRange, listOtherBaselinesInSeries } from '../change-tracked-snapshot.ts';
import { readOnlyCloneOriginPrefix } from './zfs-disks.ts';
import { runZfsQuery, runZfsChange, changeTimeoutMs, type ZfsCallContext } from './zfs-tools.ts';

// Only a stream tells which blocks have changed. It reads just those.
const changesScript = `#!/bin/bash
set -o pipefail
zfs send --compressed --large-block -i "$1" "$2" | zstream dump -v`;

/** The object that has the data of a zvol. */
const zvolObject = 1;

/** A baseline is a bookmark, which takes no space and goes with its dataset. */
export function trackDatasetChanges(
  work: ZfsCallContext,
  sessions: SessionRunner,
  volume: Disk,
): ChangeTracker {
  const isZvol = isRawDisk(volume.name) || work.pool.settings?.zfs?.blockMode === true;
  const originOf = ({ id }: Disk): string => volume.id + readOnlyCloneOriginPrefix + basename(id);
  const pathOf = (bookmark: string): string => `${volume.id}#${bookmark}`;
  async function listBookmarks(): Promise<readonly string[]> {
    const paths = await runZfsQuery(
      work,
      'zfs',
      ['list', '-Ho', 'name', '-t', 'bookmark', '-d', '1', volume.id],
      changeTimeoutMs,
    );
    return paths.split('\n').map((path) => path.slice(pathOf('').length));
  }
  return {
    async *list(snapshot, baseline) {
      if (baseline === undefined) return;
      const args = ['-c', changesScript, 'changes', pathOf(baseline), originOf(snapshot)];
      const command = { program: 'bash', args, doing: `listing the changes of ${volume.name}` };
      for await (const range of parseStreamDump(readCommandLines(sessions, command, work.signal))) {
        if (!isZvol) yield range;
        else if (range.inode === zvolObject) yield { ...range, inode: undefined };
      }
    },
    async keep(snapshot, baseline) {
      await runZfsChange(work, 'bookmark', originOf(snapshot), pathOf(baseline));
      for (const name of listOtherBaselinesInSeries(await listBookmarks(), baseline))
        await runZfsChange(work, 'destroy', pathOf(name));
    },
    async drop(name) {
      if ((await listBookmarks()).includes(name)) await runZfsChange(work, 'destroy', pathOf(name));
    },
  };
}

/** Throws on output that it does not fully understand, because a skipped record would be a missed change. */
export async function* parseStreamDump(lines: AsyncIterable<string>): AsyncGenerator<ChangedRange> {
  let unmatched = 0;
  let hasSummary = false;
  for await (const line of lines) {
    const [, inode, offset, length] =
      /^(?:WRITE\w*|FREE) object = (\d+) .*?\boffset = (\d+) (?:logical_size|length) = (-1|\d+)/.exec(line) ??
      [];
    const [, total] = /^\s*Total DRR_(?:WRITE\w*|FREE) records = (\d+)/.exec(line) ?? [];
    hasSummary ||= total !== undefined;
    unmatched += Number(total ?? 0);
    if (inode === undefined) continue;
    unmatched -= 1;
    yield {
      inode: Number(inode),
      offset: Number(offset),
      lengthBytes: length === '-1' ? Infinity : Number(length),
    };
  }
  if (!hasSummary || unmatched !== 0)
    throw new HostError(
      'NotSupported',
      'reading the output of zstream: its records do not match its summary',
    );
}
