import type { Socket } from 'node:net';
import { addAbortSignal, PassThrough } from 'node:stream';
import type { Session } from '../../exec/session.ts';

/** Wraps a serial console or a screen. It has no size, signals or end of input, and lasts until either side closes. */
export function toSocketSession(socket: Socket, signal: AbortSignal): Session {
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  stdin.pipe(addAbortSignal(signal, socket), { end: false }).pipe(stdout);
  const ended = new Promise<number>((resolve, reject) => {
    socket.once('close', () => {
      stdout.end();
      if (signal.aborted)
        reject(signal.reason as Error); // abort reasons here are always Errors
      else resolve(0);
    });
  });
  return {
    stdin,
    stdout,
    stderr: new PassThrough().end(),
    ended,
    resize: () => undefined,
    signal: () => undefined,
  };
}
