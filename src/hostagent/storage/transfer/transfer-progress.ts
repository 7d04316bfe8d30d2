import { createProgressMeter } from '../../../api/formats/progress.ts';
import type { Clock } from '../../../base/clock.ts';
import type { StreamedCommand } from '../../exec/stream-command.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import type { VolumeSource } from './volume-transfer.ts';

/** Measuring visits every file, which shorter work is not worth. */
const measureAfterMs = 3_000;
const reportEveryMs = 1_000;
const maxAnswerBytes = 32;

// A file counts without its holes, and with the headers that an archive or a stream has for it.
const sizeScript = `
{
  [ -z "$2" ] || echo "$(blockdev --getsize64 "$2") 1"
  find "$1" -ignore_readdir_race -printf '%s %S\\n'
} | awk '{ sum += 1536 + $1 * ($2 < 1 ? $2 : 1) } END { printf "%.0f", sum }'`;

/** Answers the call `size`. */
export function buildMeasureSizeCommand(directory: string, device = ''): StreamedCommand {
  return {
    program: 'nice',
    args: ['sh', '-c', sizeScript, 'size', directory, device],
    doing: `measuring ${directory}`,
  };
}

/** Asks the source for its size in the background, once the work has lasted a while. */
export function estimateSize(
  clock: Clock,
  source: VolumeSource,
  snapshot: string | undefined,
): Disposable & { read(): number | undefined } {
  const over = new AbortController();
  let totalBytes: number | undefined;
  async function ask(): Promise<void> {
    let text = '';
    for await (const chunk of source({ kind: 'size', snapshot }, over.signal)) {
      text += chunk.toString();
      if (text.length > maxAnswerBytes) return;
    }
    if (/^\d+$/.test(text)) totalBytes = Number(text);
  }
  // Progress then has no total, as with a source of an earlier release.
  const cancel = clock.after(measureAfterMs, () => void ask().catch(() => undefined));
  return {
    read: () => totalBytes,
    [Symbol.dispose]() {
      cancel();
      over.abort(new Error('the transfer has ended'));
    },
  };
}

/** Reports the received bytes at a limited rate, because each new figure is an API write, which triggers another reconcile. */
export function withProgress(
  { clock }: { readonly clock: Clock },
  source: VolumeSource,
  report: ReportProgress,
): VolumeSource {
  const describe = createProgressMeter(clock, 'received');
  let doneBytes = 0;
  let totalBytes: number | undefined;
  let reportedMs = -Infinity;
  return async function* (call, signal, input) {
    const isUpperBound = call.kind === 'stream' ? call.parent !== undefined : call.kind !== 'archive';
    const snapshot = 'snapshot' in call ? call.snapshot : undefined;
    const hasData = ['archive', 'blocks', 'files', 'stream'].includes(call.kind);
    using size = hasData && totalBytes === undefined ? estimateSize(clock, source, snapshot) : undefined;
    for await (const chunk of source(call, signal, input)) {
      doneBytes += chunk.length;
      totalBytes ??= size?.read();
      if (clock.monotonicMs() - reportedMs >= reportEveryMs) {
        reportedMs = clock.monotonicMs();
        report(...describe({ doneBytes, totalBytes, isUpperBound }));
      }
      yield chunk;
    }
  };
}
