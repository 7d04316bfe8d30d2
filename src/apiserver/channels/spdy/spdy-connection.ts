import type { Duplex } from 'node:stream';
import type { Clock } from '../../../base/clock.ts';
import { awaitWriteCallback } from '../../../base/await-write-callback.ts';
import { startKeepalive } from '../keepalive.ts';
import {
  buildSynReplyFrame,
  buildControl,
  buildData,
  controlTypes,
  headBytes,
  readHead,
  resetReasons,
} from './frames.ts';
import type { ControlHead, DataHead } from './frames.ts';
import { HeaderReader } from './header-reader.ts';
import { SpdyError } from './spdy-error.ts';
import { SpdyStream } from './spdy-stream.ts';

const max = { controlBytes: 16 * 1024, streams: 256 };
const openingBytes = 10; // before the headers: the stream ID, the associated stream ID and the priority
const idMask = 0x7fff_ffff;
const ownPing = 2; // even, like all IDs from the server; the reply is ignored

/**
 * The server side of SPDY/3.1, as Kubernetes' clients use it: they open all streams, and have no flow control except that
 * of the connection. So a slowly read stream blocks the client's other streams, and no data piles up here.
 */
export class SpdyConnection {
  readonly #connection: Duplex;
  readonly #clock: Clock;
  readonly #onStream: (stream: SpdyStream) => void;
  readonly #streams = new Map<number, SpdyStream>();
  readonly #headers = new HeaderReader();
  #lastId = 0;
  #rest: Buffer = Buffer.alloc(0);
  /** The data frame that has been only partly received. */
  #data: DataHead | undefined;
  #hasAccepted = false;

  constructor(connection: Duplex, clock: Clock, onStream: (stream: SpdyStream) => void) {
    this.#connection = connection;
    this.#clock = clock;
    this.#onStream = onStream;
  }

  /** Resolves when the connection and all its streams have ended, for any reason. */
  async serve(): Promise<void> {
    const cut = (): void => {
      for (const stream of [...this.#streams.values()]) stream.destroy();
    };
    // This also covers a close while reading is paused for a full stream.
    this.#connection.once('close', cut);
    try {
      await this.#read();
    } catch {
      // The connection is broken or does not speak SPDY, so no error can be sent.
    } finally {
      this.#connection.destroy();
      cut();
    }
  }

  async #read(): Promise<void> {
    for await (const chunk of this.#connection) {
      this.#rest = this.#rest.length === 0 ? (chunk as Buffer) : Buffer.concat([this.#rest, chunk as Buffer]);
      while (await this.#takeNext());
    }
  }

  /** Processes the next frame. Returns false if more bytes are needed. */
  async #takeNext(): Promise<boolean> {
    if (this.#data !== undefined) return this.#takeData(this.#data);
    if (this.#rest.length < headBytes) return false;
    const head = readFrame(this.#rest);
    if (head.kind === 'data') {
      this.#cut(headBytes);
      this.#data = head;
      return true;
    }
    if (this.#rest.length < headBytes + head.length) return false;
    await this.#obey(head, this.#cut(headBytes + head.length).subarray(headBytes));
    return true;
  }

  /** Delivers the bytes as they arrive, without buffering the frame, whatever length it declares. */
  async #takeData({ streamId, isLast, length }: DataHead): Promise<boolean> {
    if (streamId > this.#lastId) throw new SpdyError(`stream ${streamId} was never opened`);
    const content = this.#cut(length);
    const left = length - content.length;
    this.#data = left === 0 ? undefined : { kind: 'data', streamId, isLast, length: left };
    const stream = this.#streams.get(streamId);
    if (stream !== undefined && content.length > 0 && !stream.deliver(content))
      await this.#untilWritable(stream);
    if (isLast && left === 0) stream?.deliverEnd();
    return left === 0;
  }

  /** Takes up to `length` bytes from the buffer. */
  #cut(length: number): Buffer {
    const cut = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return cut;
  }

  async #untilWritable(stream: SpdyStream): Promise<void> {
    const stop = startKeepalive(this.#clock, () => {
      this.#connection.write(buildControl(controlTypes.ping, ownPing));
    });
    await stream.untilWritable().finally(stop);
  }

  async #obey({ type, isLast }: ControlHead, content: Buffer): Promise<void> {
    switch (type) {
      case controlTypes.openStream:
        await this.#open(content, isLast);
        return;
      case controlTypes.reset:
        this.#streams.get(readId(content))?.destroy();
        return;
      case controlTypes.ping:
        if (readId(content) % 2 === 1) await this.#send(buildControl(controlTypes.ping, content));
        return;
      case controlTypes.headers:
        // These headers are unused, but later ones depend on them for decompression.
        this.#headers.read(content.subarray(4));
    }
  }

  async #open(content: Buffer, isLast: boolean): Promise<void> {
    const id = readId(content);
    if (id <= this.#lastId || id % 2 === 0) throw new SpdyError(`a client cannot open stream ${id} now`);
    this.#lastId = id;
    const headers = this.#headers.read(content.subarray(openingBytes));
    if (this.#streams.size >= max.streams) {
      await this.#send(buildControl(controlTypes.reset, id, resetReasons.refused));
      return;
    }
    const stream = new SpdyStream(headers, {
      write: (bytes, isEnd, done) => this.#connection.write(buildData(id, bytes, { isLast: isEnd }), done),
      leave: (isComplete) => {
        this.#streams.delete(id);
        const { writable } = this.#connection;
        if (!isComplete && writable)
          this.#connection.write(buildControl(controlTypes.reset, id, resetReasons.cancelled));
      },
    });
    stream.on('error', () => undefined); // the stream's reader sees the close event instead
    this.#streams.set(id, stream);
    await this.#send(buildSynReplyFrame(id, { isFirst: !this.#hasAccepted }));
    this.#hasAccepted = true;
    this.#onStream(stream);
    if (isLast) stream.deliverEnd();
  }

  /** Waits until the frame is written, so that a client that does not read its replies is not read from either. */
  #send(frame: Buffer): Promise<void> {
    return awaitWriteCallback((done) => this.#connection.write(frame, done));
  }
}

function readFrame(bytes: Buffer): ControlHead | DataHead {
  const head = readHead(bytes);
  if (head === undefined) throw new SpdyError('this is not a SPDY/3.1 frame');
  if (head.kind === 'control' && head.length > max.controlBytes) {
    throw new SpdyError(`a control frame has ${head.length} bytes; the limit is ${max.controlBytes}`);
  }
  return head;
}

function readId(content: Buffer): number {
  if (content.length < 4) throw new SpdyError('a frame is truncated');
  return content.readUInt32BE(0) & idMask;
}
