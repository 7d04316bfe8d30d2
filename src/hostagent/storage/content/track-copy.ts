import { createProgressMeter } from '../../../api/formats/progress.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { buildMeasureSizeCommand } from '../transfer/transfer-progress.ts';
import { copyTimeoutMs } from './copy-files.ts';
import type { TreeDriverDeps } from './trees.ts';

const everyMs = 3_000;
/** Measuring visits every file, and gets a tenth of the time at most. */
const pauseFactor = 10;

/** Reports the progress of a copy that is not instant, until it is disposed. cp has no way to tell it. */
export function trackCopyProgress(
  { clock, files, trees }: TreeDriverDeps,
  { from, to }: { readonly from: string; readonly to: string },
  report: ReportProgress,
): Disposable {
  const over = new AbortController();
  const describe = createProgressMeter(clock, 'copied');
  async function measure(directory: string): Promise<number> {
    const { program, args } = buildMeasureSizeCommand(directory);
    return Number(await files.run(program, args, over.signal, copyTimeoutMs));
  }
  async function follow(): Promise<void> {
    describe({ doneBytes: 0 });
    await clock.sleep(everyMs, over.signal);
    const totalBytes = await measure(from);
    for (;;) {
      const startMs = clock.monotonicMs();
      report(...describe({ doneBytes: await measure(to), totalBytes }));
      await clock.sleep(Math.max(everyMs, pauseFactor * (clock.monotonicMs() - startMs)), over.signal);
    }
  }
  // The copy itself reports any fault of the pool.
  if (!trees.areCopiedAtOnce) follow().catch(() => undefined);
  return { [Symbol.dispose]: () => over.abort(new Error('the copy has ended')) };
}
