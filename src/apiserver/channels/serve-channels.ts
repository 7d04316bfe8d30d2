import type { WebSocket } from 'ws';
import { channels } from '../../api/formats/channels.ts';
import type { Clock } from '../../base/clock.ts';
import { awaitWriteCallback } from '../../base/await-write-callback.ts';
import { startKeepalive } from './keepalive.ts';
import { isTrue } from '../http/request-info.ts';
import { resizeProcessTerminal, streamProcessOutput, type AttachedProcess } from './attached-process.ts';
import { upgradeToWebSocket, type UpgradeRequest } from './take-connection.ts';

export interface ChannelRequest extends UpgradeRequest {
  /** The request's query, which specifies the streams that the client wants. */
  readonly query: URLSearchParams;
  readonly clock: Clock;
  /** Called when the client will not reconnect: it closed cleanly, or received the exit status. */
  readonly finish?: () => void;
}

/** The abort reason when another connection has resumed the client's session. */
export class SessionResumedElsewhere extends Error {
  override readonly name = 'TakenUp';
}

const closeCodes = { done: 1000, goingAway: 1001, takenUp: 4000 };

const maxResizeBytes = 1024;

/**
 * These kubectl versions discard output that arrives before they have set up their streams (kubernetes/kubernetes#131189), and
 * do not signal when they have, so the server waits briefly. A kubelet is rarely fast enough to trigger the bug.
 */
const clientsThatDropEarlyOutput = /^kubectl[^/]*\/v1\.3[0-4]\./;
const clientSetupMs = 100;

/**
 * Connects the program to the client until the program has ended and all output is sent, the client is gone, or the signal
 * aborts. The caller must end the program once this resolves.
 */
export async function serveChannels(
  asked: ChannelRequest,
  protocol: string,
  program: AttachedProcess,
  signal: AbortSignal,
): Promise<void> {
  const socket = await upgradeToWebSocket(asked, protocol);
  let isCut = false;
  const closed = new Promise<void>((resolve) => {
    socket.once('close', (code) => {
      if (code === closeCodes.done && !isCut) asked.finish?.();
      resolve();
    });
  });
  socket.on('error', () => socket.terminate());
  const cut = (): void => {
    isCut = socket.readyState === socket.OPEN;
    if (signal.reason instanceof SessionResumedElsewhere)
      socket.close(closeCodes.takenUp, 'another connection has resumed the session');
    else socket.close(closeCodes.goingAway, 'the server is closing the session');
  };
  signal.addEventListener('abort', cut, { once: true });
  if (signal.aborted) cut();
  using undo = new DisposableStack();
  undo.defer(feed(socket, program, asked));
  if (clientsThatDropEarlyOutput.test(asked.request.headers['user-agent'] ?? '')) {
    await asked.clock.sleep(clientSetupMs);
    if (socket.readyState !== socket.OPEN) return;
  }
  // Clients wait for a first message of any kind to know that the program is running.
  await send(socket, channels.stdout, Buffer.alloc(0));
  const shown = streamProcessOutput(program, (channel, content) => send(socket, channel, content));
  const end = (): void => {
    socket.close(closeCodes.done);
    asked.finish?.();
  };
  await Promise.race([closed, shown.then(end)]);
  signal.removeEventListener('abort', cut);
}

/** Feeds the client's input to the program, or EOF if stdin was not requested. Returns a function that stops this. */
function feed(socket: WebSocket, program: AttachedProcess, { query, clock }: ChannelRequest): () => void {
  const { stdin } = program;
  const end = (): void => {
    if (!stdin.writableEnded) stdin.end();
  };
  if (!isTrue(query.get('stdin'))) end();
  // Ping even if reading was paused only briefly: the client's pings queue behind its input, so it would time out.
  let hasPaused = false;
  const stopAsking = startKeepalive(clock, () => {
    if (hasPaused) socket.ping();
    hasPaused = socket.isPaused;
  });
  stdin.on('drain', () => socket.resume());
  const pause = (): void => {
    hasPaused = true;
    socket.pause();
  };
  socket.on('message', (data) => {
    const message = data as Buffer; // true as long as `binaryType` is not changed
    const content = message.subarray(1);
    const [channel] = message;
    if (channel === channels.stdin) {
      if (content.length > 0 && stdin.writable && !stdin.write(content)) pause();
    } else if (channel === channels.resize) {
      if (content.length <= maxResizeBytes) resizeProcessTerminal(program, content.toString());
    } else if (channel === channels.signal) program.signal(content[0] ?? 0);
    else if (channel === channels.close && content[0] === channels.stdin) end();
  });
  return () => {
    stopAsking();
    // Discard the remaining input, because the client's reply to our close frame is queued behind it.
    socket.removeAllListeners('message').resume();
  };
}

function send(socket: WebSocket, channel: number, content: Buffer): Promise<void> {
  const message = Buffer.concat([Uint8Array.of(channel), content]);
  return awaitWriteCallback((done) => socket.send(message, { binary: true }, done));
}
