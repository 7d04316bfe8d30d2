import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { ConsensusError } from '../consensus-error.ts';

export interface HelperCommand {
  readonly helperPath: string;
  readonly args: readonly string[];
  /** The prefix of the error: "DOING: the helper's message". */
  readonly doing: string;
  readonly limitMs: number;
}

/** Runs one command of `muster-dqlite` to its end. */
export async function runHelper({ helperPath, args, doing, limitMs }: HelperCommand): Promise<void> {
  const child = spawn(helperPath, args, {
    stdio: ['pipe', 'ignore', 'pipe'],
    timeout: limitMs,
    killSignal: 'SIGKILL',
  });
  const { promise: ended, resolve, reject } = Promise.withResolvers<string>();
  child.once('error', reject);
  child.once('close', (code, signal) => {
    if (code === 0) resolve('');
    else resolve(signal === null ? `it exited with code ${String(code)}` : `timed out after ${limitMs} ms`);
  });
  const complaint = text(child.stderr);
  const failure = await ended;
  if (failure === '') return;
  const said = (await complaint).trim().replace(/^muster-dqlite: /, '');
  throw new ConsensusError('Closed', `${doing}: ${said === '' ? failure : said}`);
}

interface SoleVoter {
  readonly helperPath: string;
  readonly directory: string;
  readonly id: string;
}

const rewriteLimitMs = 60_000; // it reads the whole log

/** Makes the log of a database that does not run begin again with one voter. The entries stay. */
export async function makeSoleVoter({ helperPath, directory, id }: SoleVoter): Promise<void> {
  const address = `member:${id}`;
  const place = ['--dir', directory, '--id', id, '--address', address];
  await runHelper({
    helperPath,
    args: ['recover', ...place, '--node', `${id},${address},0`],
    doing: `rewriting the Raft configuration in ${directory}`,
    limitMs: rewriteLimitMs,
  });
}

/** Longer than a helper whose musterd was killed takes to stop: it closes its segments, and cuts them to size. */
const stopLimitMs = 15_000;

/**
 * Resolves when no helper works on the directory. To be called before its files are copied: a copy of a file that
 * shrinks meanwhile is damaged, and libuv's never ends.
 */
export async function waitUntilUnused(helperPath: string, directory: string): Promise<void> {
  await runHelper({
    helperPath,
    args: ['wait', '--dir', directory, '--lock-wait-ms', String(stopLimitMs)],
    doing: `waiting for the database in ${directory}`,
    limitMs: stopLimitMs + 5_000,
  });
}
