import { once } from 'node:events';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { Chunks } from '../backup-store.ts';
import { canJail, buildJailArgs, resticUser, spawnJailed } from '../jail.ts';
import { launchRestic, type ResticLaunchOptions, type ResticProcess } from './launch-restic.ts';
import type { RepositoryFiles } from './repository-files.ts';
import type { RestSession } from './rest-session.ts';

export interface ResticCommand extends Omit<ResticLaunchOptions, 'serve'> {
  readonly files: RepositoryFiles;
  readonly session: RestSession;
  readonly input?: Chunks | undefined;
}

const repairMs = 5 * 60_000;
// A cached file is named after the SHA-256 of its content. One that is still being written has another name.
const script = `
  find /disk/restic -type f -regextype posix-extended -regex '.*/[0-9a-f]{64}' |
    while read -r file; do [ "$(sha256sum <"$file")" = "\${file##*/}  -" ] || rm -f "$file"; done`;

/** restic itself has reported a failure, as opposed to the storage or the input. */
export class ResticError extends Error {
  override readonly name = 'ResticError';
}

const maxErrorBytes = 4_000;
const unlockMs = 15_000;

/** Yields restic's output, and then throws if it failed. The process is killed when the caller stops reading. */
export async function* runRestic(
  { files, session, input, ...launch }: ResticCommand,
  parent: AbortSignal,
): Chunks {
  await using stack = new AsyncDisposableStack();
  const failed = new AbortController();
  const signal = AbortSignal.any([parent, failed.signal]);
  const fail = (error: unknown): void => failed.abort(error);
  const child = await launchRestic(
    {
      ...launch,
      serve: (request, response) =>
        void session.handle(request, response, signal).catch((error: unknown) => {
          // restic has dropped the request itself, and its exit reports the cause.
          if (error !== request.errored || systemCodeOf(error) !== 'ECONNRESET') fail(error);
        }),
    },
    stack,
  );
  const ended = describeEnd(child);
  const kill = (): void => void child.kill('SIGKILL');
  stack.defer(async () => {
    parent.removeEventListener('abort', kill);
    fail(new Error('restic has ended'));
    await ended;
    // Locks that cannot be removed in time are removed when the next backup starts.
    const deadline = AbortSignal.timeout(unlockMs);
    for (const name of session.locks)
      await raceWithAbort(files.remove({ type: 'locks', name }, deadline), deadline).catch(() => undefined);
  });
  stack.defer(() => void child.stdout.destroy());
  for (const one of [parent, failed.signal]) one.addEventListener('abort', kill);
  signal.throwIfAborted();
  feed(child.stdin, input ?? [], signal).catch(fail);
  yield* child.stdout as AsyncIterable<Buffer>;
  const failure = await ended;
  signal.throwIfAborted();
  // Repair the cache after any failure, because restic's message does not show if it is the cause. Report only restic's error.
  if (failure instanceof ResticError && launch.workDirectory !== undefined)
    await repairCache(launch.workDirectory, signal).catch(() => undefined);
  if (failure !== undefined) throw failure;
}

/** Closes the pipe only after complete input: restic takes any end of its input for the end of the disk. */
async function feed(stdin: Writable, input: Chunks | readonly never[], signal: AbortSignal): Promise<void> {
  // If restic stops reading, its exit reports the cause.
  stdin.on('error', () => undefined);
  for await (const chunk of input) {
    if (stdin.write(chunk)) continue;
    const isDrained = await once(stdin, 'drain', { signal }).then(
      () => true,
      () => false,
    );
    if (!isDrained) return;
  }
  stdin.end();
}

async function describeEnd(child: ResticProcess): Promise<Error | undefined> {
  let text = '';
  child.stderr
    .setEncoding('utf8')
    .on('data', (chunk: string) => (text = (text + chunk).slice(0, maxErrorBytes)));
  try {
    await once(child, 'close');
  } catch (cause) {
    return new Error('cannot start restic', { cause });
  }
  if (child.exitCode === 0) return undefined;
  if (child.exitCode === null) return new Error(`restic was killed by ${child.signalCode ?? ''}`);
  // Go's stack trace follows some messages.
  const message = sanitizeAndTruncateLine(text.replace(/^(github\.com\/|main\.)[\s\S]*/m, ''), 500);
  return new ResticError(`restic failed: ${message || `exit code ${child.exitCode}`}`);
}

/**
 * Removes the damaged files from restic's cache. restic does not sync them, and 0.14 fails on one in every later run. The rest
 * stays, because other restic processes may be using the cache, and a missing file is only a cache miss to them.
 */
async function repairCache(workDirectory: string, signal: AbortSignal): Promise<void> {
  if (!(await canJail())) return;
  // Run the check inside the jail: its user controls the cache directory, so root must not walk it.
  const jail = [...buildJailArgs(resticUser), `--disk=${join(workDirectory, 'cache')}`];
  const child = spawnJailed([...jail, '--', 'sh', '-c', script], {
    stdio: 'ignore',
    timeout: repairMs,
    signal,
  });
  await once(child, 'close');
  if (child.exitCode !== 0)
    throw new Error(`checking the cache of restic ended with ${child.signalCode ?? child.exitCode}`);
}
