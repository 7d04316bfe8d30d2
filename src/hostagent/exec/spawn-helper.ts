import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import type { Clock } from '../../base/clock.ts';

export type HelperProcess = ChildProcessByStdio<Writable, Readable, null>;

const exitMs = 2_000;
/** The running helper processes of all drivers, each with a promise for its exit. */
const running = new Map<HelperProcess, Promise<void>>();

/** Starts a helper that exits when its standard input ends. */
export function spawnHelper(program: string): HelperProcess {
  // Detached, so that Ctrl-C in the terminal reaches only musterd, which then shuts the helper down cleanly.
  const child = spawn(program, [], { cwd: '/', env: {}, detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdin.on('error', () => undefined); // the exit event that follows has more detail
  if (child.pid === undefined) return child;
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  running.set(child, exited);
  child.once('exit', () => running.delete(child));
  return child;
}

/** Call before this process exits. Otherwise the helpers outlive it briefly, and systemd reports them as left over. */
export async function stopHelpers(clock: Clock): Promise<void> {
  for (const child of running.keys()) child.stdin.end();
  const done = new AbortController();
  await Promise.race([Promise.all(running.values()), clock.sleep(exitMs, done.signal)]);
  done.abort();
}
