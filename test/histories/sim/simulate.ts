import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';

import { root } from '../../../scripts/root.ts';
import type { History } from '../history/action.ts';
import type { SimVerdict } from './simulation.ts';

export interface Job {
  /** Each is a seed or a history. */
  readonly histories: readonly (History | number)[];
  /** No history but the first begins after this time. */
  readonly seconds?: number;
  /** The most time for shrinking each failure. */
  readonly shrinkSeconds?: number;
  readonly isVerbose?: boolean;
}

/** Runs the histories in a process of their own, because a simulation replaces that process's time, randomness and network. */
export async function* simulate(job: Job): AsyncGenerator<SimVerdict & { readonly seconds: number }> {
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'muster-histories-'));
  const file = path.join(directory.path, 'job.json');
  await writeFile(file, JSON.stringify(job));
  using child = spawn(
    process.execPath,
    ['--no-warnings', '--max-semi-space-size=32', path.join(import.meta.dirname, 'main.ts'), file],
    {
      env: {
        ...process.env,
        UV_THREADPOOL_SIZE: '1',
        NODE_COMPILE_CACHE: path.join(root, 'build', 'compile-cache'),
      },
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  const ended = once(child, 'close');
  for await (const line of createInterface({ input: child.stdout }))
    yield JSON.parse(line) as SimVerdict & { seconds: number };
  const [code, signal] = (await ended) as [number | null, string | null];
  if (code !== 0) throw new Error(`the simulation ended with ${code ?? signal}`);
}
