import { once } from 'node:events';
import type { Readable, Writable } from 'node:stream';

// QEMU pauses the guest when it has written nearly all of the memory, so any data still buffered in the connection lengthens
// the pause. With a shared disk, the return stream is free to carry acknowledgements, which keep that backlog small.

/** One byte on the return stream acknowledges this much memory. */
const receiptBytes = 128 * 1024;
const windowBytes = 1024 ** 2;

/** Waits until that many more bytes may be sent. */
export type SendWindow = (bytes: number, signal: AbortSignal) => Promise<void>;

/** Creates the send window on the source. */
export function createSendWindow(answers: Readable): SendWindow {
  let openBytes = windowBytes;
  answers.on('data', (receipts: Buffer) => (openBytes += receipts.length * receiptBytes));
  return async (bytes, signal) => {
    while (openBytes <= 0) await once(answers, 'data', { signal });
    openBytes -= bytes;
  };
}

/** Runs on the target, and returns a function that acknowledges bytes. The first acknowledgement signals that it is ready. */
export function startAcknowledgingBytes(answers: Writable): (bytes: number) => void {
  let unconfirmedBytes = receiptBytes;
  const confirm = (bytes: number): void => {
    unconfirmedBytes += bytes;
    if (unconfirmedBytes >= receiptBytes)
      answers.write(Buffer.alloc(Math.floor(unconfirmedBytes / receiptBytes)));
    unconfirmedBytes %= receiptBytes;
  };
  confirm(0);
  return confirm;
}
