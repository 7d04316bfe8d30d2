import type { WebSocket } from 'ws';
import type { Clock } from '../base/clock.ts';

const askMs = 15_000;
const mostUnanswered = 4;

/**
 * The kernel of a member that stands still keeps its connections open for ever. Questions are counted, not seconds: it
 * may be this process that has stood still, after Ctrl-Z.
 */
export function noticeSilence(socket: WebSocket, clock: Clock, giveUp: (why: Error) => void): void {
  let unanswered = 0;
  for (const sign of ['message', 'ping', 'pong']) socket.on(sign, () => (unanswered = 0));
  let cancel = clock.after(askMs, function ask() {
    if (unanswered === mostUnanswered) {
      giveUp(new Error(`no response within ${(mostUnanswered * askMs) / 1_000} s`));
      return;
    }
    cancel = clock.after(askMs, ask);
    if (socket.isPaused) return;
    unanswered += 1;
    socket.ping();
  });
  socket.once('close', () => cancel());
}
