import { createProgressMeter } from '../../../../api/formats/progress.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { HostError } from '../../../exec/host-error.ts';
import { ignoreAlreadyRemoved } from '../change-machine.ts';
import type { MachineTools } from '../machine-tools.ts';
import { pollIntervalMs } from './migration.ts';
import type { ProgressAmount } from '../../../../api/byte-progress.ts';

const cleanupMs = 30_000;
// The limit of the mirror's in-flight data. The guest's pause begins by waiting for that data.
const mirrorBytes = 4 * 1024 ** 2;

/** `isHeadway` is false once the job only follows the guest's writes, which could go on for ever. */
type ReportMirror = (text: string, bytes: ProgressAmount, isHeadway: boolean) => void;

/** Copies the root disk to the NBD server on the stream `mirror`. Returns when the mirror only has to follow new writes. */
export async function startMirror(
  tools: MachineTools,
  signal: AbortSignal,
  report: ReportMirror,
): Promise<void> {
  const { monitor } = tools;
  const server = { type: 'fd', str: 'mirror' };
  const target = { driver: 'nbd', 'node-name': 'mirror', discard: 'unmap', export: 'root', server };
  // A block device does not report its holes, so its zeros would be sent as data.
  await monitor.ask('blockdev-add', { ...target, 'detect-zeroes': 'unmap' }, signal);
  const job = { 'job-id': 'mirror', device: 'root', target: 'mirror', 'auto-dismiss': false };
  await monitor.ask('blockdev-mirror', { ...job, sync: 'full', 'buf-size': mirrorBytes }, signal);
  await awaitMirror(tools, 'ready', signal, report);
}

/** Call this with the guest paused. The target's disk then matches the source's. */
export async function endMirror(tools: MachineTools, signal: AbortSignal): Promise<void> {
  const { monitor } = tools;
  await monitor.ask('block-job-cancel', { device: 'mirror' }, signal);
  await awaitMirror(tools, 'concluded', signal);
  await monitor.ask('job-dismiss', { id: 'mirror' }, signal);
  await monitor.ask('blockdev-del', { 'node-name': 'mirror' }, signal);
}

export async function awaitMirror(
  { clock, monitor }: MachineTools,
  wanted: 'concluded' | 'ready',
  signal: AbortSignal,
  report?: ReportMirror,
): Promise<void> {
  const describe = createProgressMeter(clock, 'copied');
  let copiedBytes = 0;
  let mostLeftBytes = 0;
  for (;;) {
    const [{ status, error, len, offset } = { error: 'the job is gone' }] = await monitor.list(
      'query-block-jobs',
      {},
      signal,
    );
    if (typeof error === 'string')
      throw new HostError('CommandFailed', `copying the disk: ${error.slice(0, 500)}`);
    if (status === wanted) return;
    const leftBytes = Number(len) - Number(offset);
    mostLeftBytes = Math.max(mostLeftBytes, leftBytes);
    const isHeadway = Number(offset) > copiedBytes && copiedBytes < mostLeftBytes;
    copiedBytes = Number(offset);
    const [text, bytes] = describe({ doneBytes: copiedBytes, totalBytes: Number(len) });
    report?.(`its disk: ${text}`, bytes, isHeadway);
    await clock.sleep(pollIntervalMs, signal);
  }
}

/** Cleans up after a failed move, including one under an earlier musterd. A VM that was sent completely stays paused. */
export async function abortSending({ clock, monitor }: MachineTools): Promise<void> {
  using deadline = createDeadline(clock, cleanupMs, 'aborting a live move');
  const ask = (command: string, args: object): Promise<unknown> =>
    monitor.ask(command, args, deadline.signal).catch(ignoreAlreadyRemoved);
  await ask('migrate_cancel', {});
  while ((await monitor.list('query-block-jobs', {}, deadline.signal)).length > 0) {
    await ask('job-cancel', { id: 'mirror' });
    await ask('job-dismiss', { id: 'mirror' });
    await clock.sleep(pollIntervalMs, deadline.signal);
  }
  await ask('blockdev-del', { 'node-name': 'mirror' });
}
