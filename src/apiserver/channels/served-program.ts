import type { Readable, Writable } from 'node:stream';
import { apiError, isApiError, type Status } from '../../api/api-error.ts';
import { channels, describeExit } from '../../api/formats/channels.ts';
import { describeError } from '../../base/describe-error.ts';
import { asObject, parseJson } from '../../base/json-object.ts';

/** A running program, with the streams that the client requested. */
export interface ServedProgram {
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  resize(size: { readonly columns: number; readonly rows: number }): void;
  signal(signal: number): void;
  /** Resolves with the exit code. */
  readonly ended: Promise<number>;
}

/** Sends to a client what is for one of `channels`; resolves when it has left. */
export type Send = (channel: number, content: Buffer) => Promise<void>;

/** Everything that the program writes, and then how it ended. */
export async function showProgram(program: ServedProgram, send: Send): Promise<void> {
  await Promise.all([
    pass(program.stdout, (chunk) => send(channels.stdout, chunk)),
    pass(program.stderr, (chunk) => send(channels.stderr, chunk)),
  ]);
  const outcome = await program.ended.then(describeExit, describeFailure);
  await send(channels.outcome, Buffer.from(JSON.stringify(outcome)));
}

/** The next piece is read when the last one has left: so the client sets the pace of the program. */
async function pass(stream: Readable, send: (chunk: Buffer) => Promise<void>): Promise<void> {
  try {
    for await (const chunk of stream) await send(chunk as Buffer);
  } catch {
    // The program was ended, or the client has gone; either is told elsewhere.
  }
}

function describeFailure(error: unknown): Status {
  return isApiError(error) ? error.status : apiError('InternalError', describeError(error)).status;
}

/** `{"Width": 80, "Height": 24}`, as a client sends it when its window changes. */
export function resizeProgram(program: Pick<ServedProgram, 'resize'>, message: string): void {
  // If it is not a size, the terminal keeps the one that it has.
  const { Width: columns, Height: rows } = asObject(parseJson(message));
  if (isSize(columns) && isSize(rows)) program.resize({ columns, rows });
}

function isSize(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) > 0 && Number(value) <= 0xffff;
}
