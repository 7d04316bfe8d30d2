import type { Readable, Writable } from 'node:stream';
import { apiError, isApiError, type Status } from '../../api/api-error.ts';
import { channels, describeExit } from '../../api/formats/channels.ts';
import { describeError } from '../../base/describe-error.ts';
import { asObject, parseJson } from '../../base/json-object.ts';

/** A running program, with the streams that the client requested. */
export interface AttachedProcess {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  resize(size: { readonly columns: number; readonly rows: number }): void;
  signal(signal: number): void;
  /** Resolves with the exit code. */
  readonly ended: Promise<number>;
}

/** Sends data on one of the `channels`. Resolves when it has been written. */
export type SendOnChannel = (channel: number, content: Buffer) => Promise<void>;

/** Sends all of the program's output, followed by its exit status. */
export async function streamProcessOutput(program: AttachedProcess, send: SendOnChannel): Promise<void> {
  await Promise.all([
    pass(program.stdout, (chunk) => send(channels.stdout, chunk)),
    pass(program.stderr, (chunk) => send(channels.stderr, chunk)),
  ]);
  const outcome = await program.ended.then(describeExit, describeFailure);
  await send(channels.outcome, Buffer.from(JSON.stringify(outcome)));
}

/** Reads the next chunk only after the previous one is written, so that the client's speed applies backpressure. */
async function pass(stream: Readable, send: (chunk: Buffer) => Promise<void>): Promise<void> {
  try {
    for await (const chunk of stream) await send(chunk as Buffer);
  } catch {
    // The program was killed or the client is gone. Both are reported elsewhere.
  }
}

function describeFailure(error: unknown): Status {
  return isApiError(error) ? error.status : apiError('InternalError', describeError(error)).status;
}

const maxResizeChars = 4_096;

/** Applies the message that a client sends when its terminal is resized, such as `{"Width": 80, "Height": 24}`. */
export function resizeProcessTerminal(program: Pick<AttachedProcess, 'resize'>, message: string): void {
  // An invalid size is ignored.
  if (message.length > maxResizeChars) return;
  const { Width: columns, Height: rows } = asObject(parseJson(message));
  if (isSize(columns) && isSize(rows)) program.resize({ columns, rows });
}

function isSize(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) > 0 && Number(value) <= 0xffff;
}
