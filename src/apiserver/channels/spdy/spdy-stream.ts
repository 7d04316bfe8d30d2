import { Duplex } from 'node:stream';
import { untilWritten } from '../../../base/until-written.ts';
import type { SpdyHeaders } from './header-reader.ts';

type Done = (error?: Error | null) => void;

export interface StreamOutput {
  write(content: Uint8Array, isLast: boolean, done: Done): void;
  /** Called once, when both directions have ended. */
  leave(isComplete: boolean): void;
}

/** One stream that the client has opened. Each side ends its own half. */
export class SpdyStream extends Duplex {
  readonly headers: SpdyHeaders;
  readonly #output: StreamOutput;
  #continue: () => void = () => undefined;

  constructor(headers: SpdyHeaders, output: StreamOutput) {
    super();
    this.headers = headers;
    this.#output = output;
  }

  /** Resolves when it has left. */
  send(content: Uint8Array): Promise<void> {
    return untilWritten((done) => this.write(content, done));
  }

  /** Answers whether there is room for more. */
  deliver(content: Uint8Array): boolean {
    return this.destroyed || this.push(content);
  }

  untilWritable(): Promise<void> {
    return new Promise<void>((resolve) => {
      this.#continue = resolve;
      // It may have been destroyed by whoever reads it.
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
