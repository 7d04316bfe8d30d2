import { readFile, readlink, stat } from 'node:fs/promises';
import { type ByteProgress, createProgressMeter } from '../../../api/formats/progress.ts';
import type { Clock } from '../../../base/clock.ts';
import type { ReportProgress } from '../../shared/jobs.ts';

const everyMs = 1_000;

/** Reports every second, until it is disposed, how much of its input file a command has read. */
export function trackProgress(clock: Clock, file: string, report: ReportProgress): Disposable {
  const held = { cancel: (): void => undefined, isOver: false };
  const describe = createProgressMeter(clock, 'unpacked');
  const look = async (): Promise<void> => {
    const amount = await readAmount(file).catch(() => undefined);
    if (held.isOver) return;
    if (amount !== undefined) report(...describe(amount));
    wait();
  };
  const wait = (): void => {
    held.cancel = clock.after(everyMs, () => void look());
  };
  wait();
  return {
    [Symbol.dispose]() {
      held.isOver = true;
      held.cancel();
    },
  };
}

/** Reads the file offset from /proc. Commands are children of the broker, which is a child of this process. */
async function readAmount(file: string): Promise<ByteProgress | undefined> {
  for (const broker of await childrenOf(`${process.pid}`)) {
    for (const pid of await childrenOf(broker)) {
      if ((await readlink(`/proc/${pid}/fd/0`).catch(() => '')) !== file) continue;
      const [, position] = /^pos:\s*(\d+)/.exec(await readFile(`/proc/${pid}/fdinfo/0`, 'utf8')) ?? [];
      return { doneBytes: Number(position), totalBytes: (await stat(file)).size };
    }
  }
  return undefined;
}

async function childrenOf(pid: string): Promise<readonly string[]> {
  const text = await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8').catch(() => '');
  return text.split(' ').filter((child) => child !== '');
}
