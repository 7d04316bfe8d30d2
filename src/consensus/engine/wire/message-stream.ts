import type { Readable } from 'node:stream';

import { wordBytes, type Message } from './message.ts';

// The limit is far above a list of 100,000 objects of 2 kB. A greater length means that the stream is corrupt.
const maxMessageBytes = 1024 * 1024 * 1024;

/** Splits a socket's byte stream into messages. */
export function readMessages(
  socket: Readable,
  deliver: (message: Message) => void,
  fail: (error: Error) => void,
): void {
  let chunks: Buffer[] = [];
  let available = 0;
  let wanted = wordBytes;
  socket.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    available += chunk.length;
    // Concatenate only once a whole message has arrived, so that a large response is not copied again for every chunk.
    while (available >= wanted) {
      const [first] = chunks;
      const joined = chunks.length === 1 && first !== undefined ? first : Buffer.concat(chunks, available);
      const length = wordBytes + joined.readUInt32LE(0) * wordBytes;
      if (length > maxMessageBytes) {
        fail(new Error(`dqlite announced a message of ${length} bytes`));
        return;
      }
      chunks = [joined];
      wanted = length;
      if (available < length) return;
      deliver({ type: joined.readUInt8(4), body: joined.subarray(wordBytes, length) });
      chunks = available === length ? [] : [joined.subarray(length)];
      available -= length;
      wanted = wordBytes;
    }
  });
}
