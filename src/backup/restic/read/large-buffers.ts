// A buffer that survives into the old generation comes back only when V8 marks musterd's whole heap. Without these functions,
// that took most of a restore's CPU time.

/** Releases the memory at once. The caller must be the buffer's only user. */
export function free(bytes: Buffer): void {
  findOwnMemory(bytes, bytes.length)?.transfer(0);
}

/** Takes the output away from zlib, which keeps its buffer of `chunkBytes` for long. Nothing is copied. */
export function takeOver(output: Buffer, chunkBytes: number): Buffer {
  const { byteOffset, length } = output;
  const memory = findOwnMemory(output, chunkBytes);
  return memory === undefined ? output : Buffer.from(memory.transfer(), byteOffset, length);
}

/** Small buffers share a pool. */
function findOwnMemory({ buffer }: Buffer, sizeBytes: number): ArrayBuffer | undefined {
  const isOwn =
    buffer instanceof ArrayBuffer && buffer.byteLength === sizeBytes && sizeBytes > Buffer.poolSize;
  return isOwn ? buffer : undefined;
}
