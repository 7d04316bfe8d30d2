import type { WebSocket } from 'ws';
import type { Clock } from '../base/clock.ts';

const askMs = 15_000;
const maxUnanswered = 4;

/**
 * Detects a hung member, whose kernel would keep the connection open forever. Counts unanswered pings rather than seconds,
 * because this process may have been suspended itself, as by Ctrl-Z.
 */
export function detectHungConnection(socket: WebSocket, clock: Clock, giveUp: (why: Error) => void): void {
  let unanswered = 0;
  for (const sign of ['message', 'ping', 'pong']) socket.on(sign, () => (unanswered = 0));
  let cancel = clock.after(askMs, function ask() {
    if (unanswered === maxUnanswered) {
      giveUp(new Error(`no response within ${(maxUnanswered * askMs) / 1_000} s`));
      return;
    }
    cancel = clock.after(askMs, ask);
    if (socket.isPaused) return;
    unanswered += 1;
    socket.ping();
  });
  socket.once('close', () => cancel());
}
