import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { triggerGcForChunk } from '../../base/trigger-gc-for-chunk.ts';
import { splitLines } from '../../base/split-lines.ts';
import type { Command } from './command.ts';
import { isOutOfSpace, summarizeStderr } from './command-error.ts';
import { HostError } from './host-error.ts';
import type { Session, SessionRunner } from './session.ts';

/** A command whose input or output may have any size. It has no deadline of its own. */
export interface StreamedCommand extends Pick<Command, 'args' | 'program'> {
  /** A description for messages, such as "packing /srv/pool/web". */
  readonly doing: string;
  /** Nonzero exit codes that count as success. */
  readonly tolerated?: readonly number[];
}

const maxErrorBytes = 2_000;
const environment = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' };

/** Yields the command's output, and then throws if the command failed. The command is killed if the caller stops reading. */
export async function* streamCommandOutput(
  sessions: SessionRunner,
  command: StreamedCommand,
  signal: AbortSignal,
  input?: Readable,
): AsyncGenerator<Buffer> {
  await using running = await start(sessions, command, signal);
  const { stdin, stdout } = running.session;
  if (input === undefined) stdin.end();
  else input.pipe(stdin);
  for await (const chunk of stdout as AsyncIterable<Buffer>) {
    triggerGcForChunk(chunk, 2);
    yield chunk;
  }
  const failure = await running.ended;
  if (failure !== undefined) throw failure;
}

/** Like `streamCommandOutput`, for a program of the host that prints short lines. */
export function readCommandLines(...args: Parameters<typeof streamCommandOutput>): AsyncIterable<string> {
  return splitLines(streamCommandOutput(...args));
}

/**
 * Runs the command with the input that `feed` generates from its output. Throws the first error of either side,
 * after the command has exited.
 */
export async function runWithStreamedInput(
  sessions: SessionRunner,
  command: StreamedCommand,
  feed: (output: Readable, signal: AbortSignal) => AsyncIterable<Buffer>,
  signal: AbortSignal,
): Promise<void> {
  await using running = await start(sessions, command, signal);
  const { stdin, stdout } = running.session;
  const fed = Promise.withResolvers<undefined>();
  async function* read(): AsyncGenerator<Buffer> {
    try {
      yield* feed(stdout, running.signal);
    } catch (error) {
      fed.reject(error);
      throw error;
    } finally {
      fed.resolve(undefined);
    }
  }
  // A broken pipe is ignored, because the command's exit reports the cause.
  pipeline(read(), stdin).catch(() => undefined);
  const succeeded = running.ended.then((failure) => {
    if (failure !== undefined) throw failure;
  });
  await Promise.all([fed.promise, succeeded]);
}

interface Running extends AsyncDisposable {
  readonly session: Session;
  readonly signal: AbortSignal;
  /** Resolves with the error, or undefined on success. Never rejects. */
  readonly ended: Promise<Error | undefined>;
}

async function start(
  sessions: SessionRunner,
  { program, args, doing, tolerated = [] }: StreamedCommand,
  parent: AbortSignal,
): Promise<Running> {
  const over = new AbortController();
  const signal = AbortSignal.any([parent, over.signal]);
  const session = await sessions.open({ words: [program, ...args], environment, directory: '/' }, signal);
  const ended = Promise.all([session.ended, readTail(session.stderr)]).then(
    ([exitCode, complaint]) => {
      if (exitCode === 0 || tolerated.includes(exitCode)) return undefined;
      const code = isOutOfSpace(complaint) ? 'NoSpace' : 'CommandFailed';
      const said = code === 'NoSpace' ? summarizeStderr(complaint) : complaint;
      const failed = { command: program, stderrTail: complaint, exitCode };
      return new HostError(code, `${doing}: ${said || `${program} exited with ${exitCode}`}`, { failed });
    },
    (error: unknown) => (signal.reason ?? error) as Error, // only Errors are thrown here
  );
  return {
    session,
    signal,
    ended,
    async [Symbol.asyncDispose]() {
      over.abort(new Error(`${doing} was cancelled`));
      await ended;
      session.stdout.destroy();
    },
  };
}

async function readTail(stream: AsyncIterable<Buffer>): Promise<string> {
  let tail = '';
  for await (const chunk of stream) tail = (tail + chunk.toString()).slice(-maxErrorBytes);
  return tail.trim();
}
