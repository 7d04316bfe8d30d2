import { Duplex } from 'node:stream';
import { awaitWriteCallback } from '../../../base/await-write-callback.ts';
import type { SpdyHeaders } from './header-reader.ts';

type Done = (error?: Error | null) => void;

export interface StreamOutput {
  write(content: Uint8Array, isLast: boolean, done: Done): void;
  /** Called once, when both directions have ended. */
  leave(isComplete: boolean): void;
}

/** A stream that the client has opened. Each side closes its own direction. */
export class SpdyStream extends Duplex {
  readonly headers: SpdyHeaders;
  readonly #output: StreamOutput;
  #continue: () => void = () => undefined;

  constructor(headers: SpdyHeaders, output: StreamOutput) {
    super();
    this.headers = headers;
    this.#output = output;
  }

  /** Resolves when the content has been written. */
  send(content: Uint8Array): Promise<void> {
    return awaitWriteCallback((done) => this.write(content, done));
  }

  /** Returns whether the stream can buffer more. */
  deliver(content: Uint8Array): boolean {
    return this.destroyed || this.push(content);
  }

  untilWritable(): Promise<void> {
    return new Promise<void>((resolve) => {
      this.#continue = resolve;
      // A stream that its reader has already destroyed would never become writable.
      if (this.destroyed) resolve();
    });
  }

  deliverEnd(): void {
    if (!this.destroyed) this.push(null);
  }

  override _read(): void {
    this.#continue();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Done): void {
    this.#output.write(chunk, false, done);
  }

  override _final(done: Done): void {
    this.#output.write(new Uint8Array(), true, done);
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#continue();
    this.#output.leave(this.readableEnded && this.writableFinished);
    done(error);
  }
}
