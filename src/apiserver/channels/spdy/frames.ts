/** Frames of SPDY/3.1, as far as Kubernetes' clients use them. */
export const controlTypes = { openStream: 1, acceptStream: 2, reset: 3, ping: 6, headers: 8 } as const;
export const resetReasons = { refused: 3, cancelled: 5 } as const;

export const headBytes = 8;
const version = 3;
const controlBit = 0x80;
const lastFlag = 1;

export interface DataHead {
  readonly kind: 'data';
  readonly streamId: number;
  /** This is the stream's last frame. */
  readonly isLast: boolean;
  readonly length: number;
}

export interface ControlHead {
  readonly kind: 'control';
  readonly type: number;
  readonly isLast: boolean;
  readonly length: number;
}

/** Returns undefined if the bytes are not a frame header of this SPDY version. */
export function readHead(bytes: Buffer): ControlHead | DataHead | undefined {
  const isLast = (bytes.readUInt8(4) & lastFlag) !== 0;
  const length = bytes.readUIntBE(5, 3);
  if ((bytes.readUInt8(0) & controlBit) === 0) {
    return { kind: 'data', streamId: bytes.readUInt32BE(0), isLast, length };
  }
  if (bytes.readUInt16BE(0) !== ((controlBit << 8) | version)) return undefined;
  return { kind: 'control', type: bytes.readUInt16BE(2), isLast, length };
}

export function buildData(
  streamId: number,
  content: Uint8Array,
  { isLast }: { readonly isLast: boolean },
): Buffer {
  const head = Buffer.alloc(headBytes);
  head.writeUInt32BE(streamId);
  head.writeUInt8(isLast ? lastFlag : 0, 4);
  head.writeUIntBE(content.length, 5, 3);
  return Buffer.concat([head, content]);
}

export function buildControl(type: number, ...parts: readonly (Uint8Array | number)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => (typeof part === 'number' ? numberBytes(part) : part)));
  const head = Buffer.alloc(headBytes);
  head.writeUInt16BE((controlBit << 8) | version);
  head.writeUInt16BE(type, 2);
  head.writeUIntBE(content.length, 5, 3);
  return Buffer.concat([head, content]);
}

function numberBytes(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** A zlib header without a dictionary, which precedes our first header block. */
const streamStart = Buffer.from([0x78, 0x01]);
/** An empty header list in a stored block, followed by an empty block that makes the reader flush. */
const noHeaders = Buffer.from([0, 4, 0, 0xfb, 0xff, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]);

export function buildSynReplyFrame(streamId: number, { isFirst }: { readonly isFirst: boolean }): Buffer {
  const headers = isFirst ? [streamStart, noHeaders] : [noHeaders];
  return buildControl(controlTypes.acceptStream, streamId, ...headers);
}
