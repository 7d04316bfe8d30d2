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

/** Runs one `muster-dqlite` command to completion. */
export async function runDqliteHelper({ helperPath, args, doing, limitMs }: HelperCommand): Promise<void> {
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

const rewriteLimitMs = 60_000; // the helper reads the whole Raft log

/** Rewrites the Raft configuration of a stopped database so that it has a single voter. The log entries are kept. */
export async function makeSoleVoter({ helperPath, directory, id }: SoleVoter): Promise<void> {
  const address = `member:${id}`;
  const place = ['--dir', directory, '--id', id, '--address', address];
  await runDqliteHelper({
    helperPath,
    args: ['recover', ...place, '--node', `${id},${address},0`],
    doing: `rewriting the Raft configuration in ${directory}`,
    limitMs: rewriteLimitMs,
  });
}

/** The timeout is longer than a helper needs to close and truncate its segments after its musterd was killed. */
const stopLimitMs = 15_000;

/**
 * Resolves when no helper is using the directory. Call it before copying the files: the copy of a file that shrinks
 * meanwhile is corrupt, and libuv's copy never finishes.
 */
export async function waitUntilUnused(helperPath: string, directory: string): Promise<void> {
  await runDqliteHelper({
    helperPath,
    args: ['wait', '--dir', directory, '--lock-wait-ms', String(stopLimitMs)],
    doing: `waiting for the database in ${directory}`,
    limitMs: stopLimitMs + 5_000,
  });
}
