import { PassThrough, Writable } from 'node:stream';
import { HostError } from '../../../exec/host-error.ts';
import type { Session, TerminalSize } from '../../../exec/session.ts';
import type { InstanceProgram } from '../../driver.ts';
import {
  chunkBytes,
  messageBytes,
  type GuestChannel,
  type GuestLink,
  type GuestListener,
} from './guest-link.ts';

/** `isFiles` and `port` have the same meaning as in `SessionCommand`. */
export type GuestProgram = Partial<InstanceProgram> & { readonly isFiles?: true; readonly port?: number };

/** A program that the guest's agent runs. */
export class GuestSession implements Session, GuestListener {
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly stdin = new Writable({
    write: (chunk: Buffer, _encoding, done) => this.#write(chunk, done),
    final: (done) => {
      this.#channel.send('0');
      done();
    },
  });
  readonly #end = Promise.withResolvers<number>();
  readonly ended = this.#end.promise;
  readonly #channel: GuestChannel;
  #onTaken: (() => void) | undefined;

  constructor(link: GuestLink, program: GuestProgram, signal: AbortSignal) {
    signal.throwIfAborted();
    const request = describeRequest(program);
    this.#channel = link.open(this);
    this.#channel.send('O', request);
    const abort = (): void => this.fail(signal.reason as Error); // abort reasons here are always Errors
    const forget = (): void => signal.removeEventListener('abort', abort);
    signal.addEventListener('abort', abort);
    this.ended.then(forget, forget);
    this.stdin.on('error', () => undefined);
    this.stdin.on('close', () => {
      // Interrupted input must not be mistaken for a complete file.
      if (!this.stdin.writableFinished)
        this.fail(new HostError('Unavailable', "the session's input was interrupted"));
    });
    for (const [type, stream] of [
      ['1', this.stdout],
      ['2', this.stderr],
    ] as const) {
      stream.on('error', () => undefined).on('drain', () => this.#channel.send('A', Buffer.from(type)));
    }
  }

  resize({ columns, rows }: TerminalSize): void {
    this.#channel.send('R', Buffer.from([0x72, columns, columns >> 8, rows, rows >> 8]));
  }

  signal(signal: number): void {
    this.#channel.send('R', Buffer.from([0x73, signal, 0, 0, 0]));
  }

  hear(type: string, bytes: Buffer): boolean {
    if (type === '1' || type === '2') return this.#show(type, bytes);
    if (type === 'X') {
      this.#end.resolve(bytes[0] ?? 255);
      this.#close();
      this.stdout.end();
      this.stderr.end();
      return true;
    }
    const onTaken = this.#onTaken;
    if (type !== 'A' || onTaken === undefined) return false;
    this.#onTaken = undefined;
    onTaken();
    return true;
  }

  fail(error: Error): void {
    if (this.stdout.writableEnded) return;
    this.#channel.send('K');
    this.#end.reject(error);
    this.#close();
    this.stdout.destroy(error);
    this.stderr.destroy();
  }

  #show(type: '1' | '2', bytes: Buffer): boolean {
    const stream = type === '1' ? this.stdout : this.stderr;
    if (stream.writableNeedDrain || bytes.length === 0) {
      this.fail(new HostError('CommandFailed', 'the guest agent violated its protocol'));
      return false;
    }
    if (stream.destroyed || stream.write(bytes)) this.#channel.send('A', Buffer.from(type));
    return true;
  }

  #write(bytes: Buffer, done: () => void): void {
    if (bytes.length === 0) {
      done();
      return;
    }
    this.#onTaken = () => this.#write(bytes.subarray(chunkBytes), done);
    this.#channel.send('0', bytes.subarray(0, chunkBytes));
  }

  #close(): void {
    this.#channel.close();
    this.stdin.destroy();
  }
}

/** Encodes the fields that `native/muster-guest/program.c` reads. */
function describeRequest({
  isFiles,
  user = 0,
  group = 0,
  port = 0,
  terminal,
  directory,
  environment = {},
  words = [],
}: GuestProgram): Buffer {
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  const fields = [
    isFiles ? 'files' : 'program',
    user,
    group,
    port,
    terminal?.columns,
    terminal?.rows,
    directory,
    ...variables,
    '',
    ...words,
  ].map((field = '') => `${field}`);
  const request = Buffer.from(`${fields.join('\0')}\0`);
  if (request.length <= messageBytes && !fields.some((field) => field.includes('\0'))) return request;
  throw new HostError(
    'NotSupported',
    `running a program in a virtual machine: its arguments and environment are limited to ${messageBytes} bytes, without NUL`,
  );
}
