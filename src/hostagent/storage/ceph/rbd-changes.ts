import type { SessionRunner } from '../../exec/session.ts';
import { readCommandLines } from '../../exec/stream-command.ts';
import type { ChangeTracker, Disk } from '../block/block-devices.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { listOtherBaselinesInSeries } from '../change-tracked-snapshot.ts';
import { listLoginArgs } from './ceph-login.ts';
import { runJsonCommand, type CephTools } from './ceph-tools.ts';
import { formatRbdImageSpec } from './rbd-images.ts';

// The output is one line of any length, so it is cut after each range.
const diffScript = `#!/bin/bash
set -o pipefail
rbd "$@" | tr '}' '\\n'`;

/** A baseline is an RBD snapshot of the volume's image. It holds the data that has been overwritten since. */
export function trackRbdImageChanges(tools: CephTools, sessions: SessionRunner, volume: Disk): ChangeTracker {
  const { pool, rbd, signal } = tools;
  const pathOf = (snapshot: string): string => formatRbdImageSpec(tools, `${volume.id}@${snapshot}`);
  const remove = (name: string): Promise<string> => rbd(['snap', 'rm', '--no-progress', pathOf(name)]);
  const listNames = async (): Promise<readonly string[]> =>
    (await runJsonCommand<{ name: string }[]>(rbd, ['snap', 'ls', volume.id])).map(({ name }) => name);
  return {
    async *list({ mark }, baseline) {
      if (baseline === undefined) return;
      // A raw disk is read in whole objects anyway, and for those the object map answers without asking the OSDs.
      const precision = isRawDisk(volume.name) ? ['--whole-object'] : [];
      const diff = ['diff', '--format=json', ...precision, `--from-snap=${baseline}`, pathOf(mark)];
      const args = ['-c', diffScript, 'diff', ...listLoginArgs(pool.settings?.ceph), ...diff];
      const command = { program: 'bash', args, doing: `listing the changes of ${volume.name}` };
      for await (const line of readCommandLines(sessions, command, signal)) {
        if (/^\[?\]?$/.test(line)) continue;
        const { offset, length } = JSON.parse(`${line.slice(1)}}`) as Record<'length' | 'offset', number>; // the format of rbd(8)
        yield { offset, lengthBytes: length };
      }
    },
    async keep({ mark }, baseline) {
      await rbd(['snap', 'rename', pathOf(mark), pathOf(baseline)]);
      for (const name of listOtherBaselinesInSeries(await listNames(), baseline)) await remove(name);
    },
    async drop(baseline) {
      const names = await listNames();
      // A run that was killed may have left the one before.
      for (const name of listOtherBaselinesInSeries(names, baseline)) await remove(name);
      if (names.includes(baseline)) await remove(baseline);
    },
  };
}
