import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import type { Clock } from '../../../../base/clock.ts';
import { createDeadline, type Deadline } from '../../../../base/deadline.ts';
import { raceWithAbort } from '../../../../base/race-with-abort.ts';
import type { ReportProgress } from '../../../shared/jobs.ts';
import type { LiveMigrationTarget } from '../../driver.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { readLayout } from './layout.ts';
import { formatFrame, type Frame } from './live-frames.ts';
import { awaitMigration, beginSending, pollIntervalMs, readMigration } from './migration.ts';
import { endMirror, abortSending, startMirror } from './mirror.ts';
import { reactivateSourceQemu } from './saved-memory.ts';
import { createSendWindow, type SendWindow } from './window.ts';

/** How long a move may take to catch up with the guest, after the first copy of its disk. */
const catchUpMs = 12 * 3_600_000;
const reportEveryMs = 1_000;
const pausing = 'it was paused, as migration.maxPauseMilliseconds requires';

interface Sending extends LiveMigrationTarget {
  /** Called once the VM is paused and only a thaw can resume it, with the monotonic time by which the pause must end. */
  readonly onPaused: (dueMs: number) => void;
}

// Timers fire late, so up to this much lost time may be made up in a burst.
const burstMs = 50;

/** One rate limit for several streams. QEMU's limits are per stream, so they add up, and they also apply to a paused guest. */
export class SpeedLimit {
  readonly #clock: Clock;
  #bytesPerSecond: number;
  #freeAtMs = -Infinity;

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Resolves when that many bytes may be sent. */
  async take(bytes: number, signal: AbortSignal): Promise<void> {
    if (this.#bytesPerSecond === Infinity) return;
    const nowMs = this.#clock.monotonicMs();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs - burstMs) + (1_000 * bytes) / this.#bytesPerSecond;
    if (this.#freeAtMs > nowMs) await this.#clock.sleep(this.#freeAtMs - nowMs, signal);
  }

  lift(): void {
    this.#bytesPerSecond = Infinity;
  }
}

/** Runs the source side of a live move. If it ends without an error, the target has everything and the VM is paused. */
export async function* sendMachine(
  tools: MachineTools,
  run: Required<MachineState>,
  sending: Sending,
  parent: AbortSignal,
): AsyncGenerator<Buffer> {
  const over = new AbortController();
  using deadline = createDeadline(
    tools.clock,
    catchUpMs,
    'moving a running VM',
    AbortSignal.any([parent, over.signal]),
  );
  const frames = new PassThrough();
  const sent = send(tools, run, { ...sending, frames }, deadline).then(
    () => frames.end(),
    (error: unknown) => frames.destroy(error as Error),
  ); // only Errors are thrown here
  // Cleans up here and not in `finally`: the reader may be stuck on a dead connection, which would keep the guest paused.
  const tidied = sent.then(async () => {
    over.abort();
    if (!frames.writableEnded) await abortSending(tools).catch(() => undefined);
  });
  try {
    yield* frames as AsyncIterable<Buffer>;
  } finally {
    over.abort();
    await tidied;
  }
}

async function send(
  tools: MachineTools,
  run: Required<MachineState>,
  { answers, frames, isDiskShared = false, limits, onPaused }: Sending & { readonly frames: PassThrough },
  deadline: Deadline,
): Promise<void> {
  const { signal } = deadline;
  const { clock, monitor } = tools;
  const say = (kind: Frame['kind'], text: string): boolean =>
    frames.write(formatFrame({ kind, bytes: Buffer.from(text) }));
  const speed = new SpeedLimit(clock, limits.bytesPerSecond);
  const pass = async (
    kind: Frame['kind'],
    stream: AsyncIterable<Buffer>,
    window?: SendWindow,
  ): Promise<void> => {
    for await (const bytes of stream) {
      await speed.take(bytes.length, signal);
      await window?.(bytes.length, signal);
      if (!frames.write(formatFrame({ kind, bytes }))) await once(frames, 'drain', { signal });
    }
  };
  let toldMs = -Infinity;
  const report: ReportProgress = (text) => {
    if (clock.monotonicMs() - toldMs < reportEveryMs || frames.writableNeedDrain) return;
    toldMs = clock.monotonicMs();
    say('progress', text);
  };

  await abortSending(tools);
  const layout = await readLayout(tools, run, signal);
  say('layout', JSON.stringify({ ...layout, ...(isDiskShared && { isDiskShared }) }));
  // QEMU blocks until the NBD server has sent its greeting, so the mirror starts only after that greeting has arrived.
  await once(answers, 'readable', { signal });
  // Reactivate the VM only after the target's greeting, which proves that the target has discarded any earlier attempt.
  await reactivateSourceQemu(tools, run.start.spec, signal);
  if (!isDiskShared) {
    const disk = answers.pipe(await monitor.openStream('mirror', signal));
    pass('disk', disk).catch(() => undefined); // the mirror job reports the failure
    await startMirror(tools, signal, (text, bytes, isHeadway) => {
      if (isHeadway) deadline.renew();
      report(text, bytes);
    });
  }

  // Under TCG the guest is paused first, because memory modules and huge pages cannot have the size that
  // `sizeMainMemory` needs.
  const isEven = layout.addedMib.length > 0 || run.start.spec.machine?.hasHugePages === true;
  if (isEven && layout.features[0] === 'tcg') {
    onPaused(clock.monotonicMs() + limits.pauseMs);
    speed.lift();
    await monitor.ask('stop', {}, signal);
  }
  const memory = await beginSending(tools, true, signal);
  const passed = pass('memory', memory, isDiskShared ? createSendWindow(answers) : undefined);
  passed.catch(() => undefined); // awaited below
  const dueMs = (await awaitPause(tools, limits.pauseMs, report, signal)) + limits.pauseMs;
  speed.lift();
  using pause = createDeadline(clock, Math.max(0, Math.round(dueMs - clock.monotonicMs())), pausing, signal);
  await raceWithAbort(Promise.all([passed, switchOver(tools, !isDiskShared, pause.signal)]), pause.signal);
  onPaused(dueMs);
}

/** Waits until QEMU pauses the guest, and returns the last time at which the guest was known to run. */
async function awaitPause(
  tools: MachineTools,
  maxMs: number,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<number> {
  for (;;) {
    const ranMs = tools.clock.monotonicMs();
    // After pausing the guest, QEMU does not respond until the mirror's writes are confirmed or its connection is closed.
    using deadline = createDeadline(tools.clock, maxMs, pausing, signal);
    await tools.clock.sleep(pollIntervalMs, signal);
    const { status, progress } = await readMigration(tools, deadline.signal);
    if (status === 'pre-switchover') return ranMs;
    report(progress);
  }
}

/** Ends the mirror while the guest is paused, and before the last memory is sent, so that disk and memory are consistent. */
async function switchOver(tools: MachineTools, hasMirror: boolean, signal: AbortSignal): Promise<void> {
  const { monitor } = tools;
  if (hasMirror) await endMirror(tools, signal);
  await monitor.ask('migrate-continue', { state: 'pre-switchover' }, signal);
  await awaitMigration(tools, signal);
}
