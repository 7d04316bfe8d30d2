import { spawn } from 'node:child_process';
import { pipeline } from 'node:stream/promises';
import { printableText } from '../../base/tar/entry.ts';

export interface LocalProgram {
  readonly words: readonly string[];
  /** The Debian package. */
  readonly packageName: string;
  readonly input?: AsyncIterable<Buffer>;
}

const maxOutputChars = 500;

/**
 * Streams a local program's output. If it fails, throws with its stderr at the end. It is killed when the consumer stops
 * reading.
 */
export async function* streamProgramOutput(
  { words, packageName, input }: LocalProgram,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const [program = '', ...args] = words;
  const child = spawn(program, args, { signal, killSignal: 'SIGKILL' });
  let said = '';
  let failure: Error | undefined;
  child.stderr.on('data', (chunk: Buffer) => (said = `${said}${chunk.toString()}`.slice(-maxOutputChars)));
  child.once('error', (cause) => {
    failure = new Error(`it requires the program ${program}, from the package ${packageName}`, { cause });
  });
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  async function* feed(): AsyncGenerator<Buffer> {
    try {
      yield* input ?? [];
    } catch (cause) {
      // Record the failure, because the program would treat it as the end of its input.
      if (!child.stdin.destroyed) failure ??= new Error(`feeding ${program}`, { cause });
    }
  }
  // If the program stops reading, its exit code reports the cause.
  const fed = pipeline(feed, child.stdin).catch(() => undefined);
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const code = await ended;
    signal.throwIfAborted();
    if (failure !== undefined) throw failure;
    if (code !== 0) throw new Error(printableText(said.trim().replaceAll('\n', '; ')) || `${program} failed`);
  } finally {
    child.kill('SIGKILL');
    await Promise.all([ended, fed]);
  }
}
