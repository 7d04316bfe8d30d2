import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Clock } from '../../base/clock.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';

export interface ChildLimits {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly maxOutputBytes: number;
}

export interface ChildOutcome {
  isMissing: boolean;
  /** Why there is no exit code, such as "did not finish within 30 s". */
  failure: string | undefined;
  exitCode: number;
  stdout: string;
}

// How long to wait for the pipes to close after the exit. A browser that the child started keeps them open, and the
// child's own output has arrived by then.
const closeAfterExitMs = 1_000;

/**
 * Runs a library call that may spawn one process synchronously, without exposing it. Node announces the process on a
 * diagnostics channel, so it can be given a deadline and this process's stderr. `outcome` is undefined if nothing was
 * spawned.
 */
export async function superviseChild<T>(
  call: () => Promise<T>,
  limits: ChildLimits,
): Promise<{
  readonly result: PromiseSettledResult<T>;
  readonly outcome: Readonly<ChildOutcome> | undefined;
}> {
  const children: ChildProcess[] = [];
  const collect = (message: unknown): void => {
    children.push((message as { process: ChildProcess }).process); // the channel's message format
  };
  subscribe('child_process', collect);
  const settled = Promise.allSettled([call()]);
  unsubscribe('child_process', collect);
  using stack = new DisposableStack();
  const outcome = children[0] && watch(children[0], limits, stack);
  const [result] = await settled;
  return { result, outcome };
}

function watch(child: ChildProcess, limits: ChildLimits, stack: DisposableStack): ChildOutcome {
  const { clock, timeoutMs, maxOutputBytes } = limits;
  const outcome: ChildOutcome = { isMissing: false, failure: undefined, exitCode: 0, stdout: '' };
  const closePipes = (): void => {
    child.stdout?.destroy();
    child.stderr?.destroy();
  };
  const kill = (failure: string): void => {
    outcome.failure ??= failure;
    child.kill('SIGKILL');
    closePipes();
  };
  stack.defer(clock.after(timeoutMs, () => kill(`did not finish within ${timeoutMs / 1_000} s`)));
  let bytes = 0;
  const count = (chunk: Buffer | string): void => {
    bytes += Buffer.byteLength(chunk);
    if (bytes > maxOutputBytes) kill(`printed more than ${maxOutputBytes} bytes`);
  };
  child.stdin?.on('error', () => undefined).end();
  child.stdout
    ?.on('data', count)
    .on('data', (chunk: Buffer | string) => (outcome.stdout += chunk.toString()));
  child.stderr?.on('data', count).on('data', (chunk: Buffer | string) => process.stderr.write(chunk));
  child.once('error', (error) => {
    outcome.isMissing = systemCodeOf(error) === 'ENOENT';
    outcome.failure ??= systemCodeOf(error) === 'EACCES' ? 'is not executable' : `failed: ${error.message}`;
  });
  child.once('exit', (code, signal) => {
    if (code === null) outcome.failure ??= `was killed by ${signal ?? 'a signal'}`;
    else outcome.exitCode = code;
    clock.after(closeAfterExitMs, () => setImmediate(closePipes));
  });
  return outcome;
}
