/**
 * Returns the bytes in their own allocation, copying them if necessary. A small Buffer is a view of Node's shared 64 KiB
 * pool, so keeping it would keep the whole block alive.
 */
export function toUnpooledBuffer(bytes: Uint8Array): Buffer {
  const { buffer, byteLength } = bytes;
  if (byteLength === buffer.byteLength) return Buffer.from(buffer, 0, byteLength);
  const own = Buffer.allocUnsafeSlow(byteLength);
  own.set(bytes);
  return own;
}
