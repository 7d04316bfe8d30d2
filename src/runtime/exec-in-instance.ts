import type { Agent, IncomingMessage } from 'node:http';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import { isStatus, apiErrorFromResponse, unreachableError } from './to-api-error.ts';
import { ApiError } from '../api/api-error.ts';
import { channelProtocols, channels, readExit } from '../api/formats/channels.ts';
import { systemClock } from '../base/clock.ts';
import { chooseAgent, requestHeaders, withCurrentCredentials, type ApiEndpoint } from './api-connection.ts';
import { detectHungConnection } from './detect-hung-connection.ts';

/** A program that runs behind the API, connected to our streams. */
export interface RemoteProgram {
  resize(size: { readonly columns: number; readonly rows: number }): void;
  /** Sends a signal, by number, to the program itself. */
  signal(signal: number): void;
  /** Closes the connection, which ends the program unless it is kept for reconnecting. */
  close(): void;
  /** Resolves with the exit code after all output is consumed. Rejects with an `ApiError` if the code is unknown. */
  readonly ended: Promise<number>;
}

export interface RemoteStreams {
  /** If absent, the program reads EOF immediately. */
  readonly stdin?: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

const handshakeMs = 20_000;

/** Resolves when the program runs, or rejects with the API's refusal. The query in `path` specifies what is run. */
export async function execInInstance(
  endpoint: ApiEndpoint,
  path: string,
  streams: RemoteStreams,
  agent?: Agent,
): Promise<RemoteProgram> {
  const doing = `connecting to ${endpoint.server}${path.replace(/\?.*/, '')}`;
  const current = await withCurrentCredentials(endpoint);
  const socket = new WebSocket(`${endpoint.server.replace(/^http/, 'ws')}${path}`, [...channelProtocols], {
    agent: agent ?? chooseAgent(current),
    headers: requestHeaders(current),
    perMessageDeflate: false,
  });
  const ended = follow(socket, streams, doing);
  ended.catch(() => undefined); // callers need not await the end
  await new Promise<void>((resolve, reject) => {
    // Avoids ws's handshakeTimeout, which on a reused connection fires after that connection's idle timeout of a few seconds.
    const cancel = systemClock.after(handshakeMs, () => {
      reject(unreachableError(doing, new Error(`no answer within ${handshakeMs / 1_000} s`)));
      socket.terminate();
    });
    for (const event of ['open', 'error', 'unexpected-response']) socket.once(event, cancel);
    socket.once('open', resolve).once('error', (error) => reject(unreachableError(doing, error)));
    socket.once('unexpected-response', (_request, response: IncomingMessage) => {
      if (response.statusCode === 401) endpoint.credentialSource?.discard?.(current);
      text(response).then(
        (body) => reject(apiErrorFromResponse(response.statusCode ?? 0, body, doing)),
        reject,
      );
    });
  });
  if (streams.stdin !== undefined) feed(socket, streams.stdin);
  return {
    ended,
    resize: ({ columns, rows }) => {
      send(socket, channels.resize, Buffer.from(JSON.stringify({ Width: columns, Height: rows })));
    },
    signal: (signal) => {
      send(socket, channels.signal, Buffer.of(signal));
    },
    close: () => {
      socket.close();
    },
  };
}

function follow(socket: WebSocket, { stdout, stderr }: RemoteStreams, doing: string): Promise<number> {
  const outcome: { error?: Error; exitCode?: number } = {};
  const take = (stream: Writable, content: Buffer): void => {
    if (content.length === 0 || stream.write(content)) return;
    socket.pause();
    stream.once('drain', () => socket.resume());
  };
  socket.on('message', (data) => {
    const message = data as Buffer; // holds while binaryType is the default
    const content = message.subarray(1);
    if (message[0] === channels.stdout) take(stdout, content);
    else if (message[0] === channels.stderr) take(stderr, content);
    else if (message[0] === channels.outcome) Object.assign(outcome, readOutcome(content));
  });
  return new Promise((resolve, reject) => {
    socket.once('open', () => {
      detectHungConnection(socket, systemClock, (why) => {
        outcome.error ??= unreachableError(
          `${doing}: the member is hung or unreachable, and the program may still be running`,
          why,
        );
        socket.terminate();
      });
    });
    socket.on('error', (error) => (outcome.error ??= error));
    socket.once('close', () => {
      if (outcome.exitCode !== undefined) resolve(outcome.exitCode);
      else if (outcome.error instanceof ApiError) reject(outcome.error);
      else
        reject(
          unreachableError(
            `${doing}: the connection was lost; the member will kill the program when it notices`,
            outcome.error,
          ),
        );
    });
  });
}

function readOutcome(content: Buffer): { readonly error: Error } | { readonly exitCode: number } {
  const status: unknown = JSON.parse(content.toString());
  if (!isStatus(status)) return { error: new Error('the server ended the session without a Status') };
  const exitCode = readExit(status);
  return exitCode === undefined ? { error: new ApiError(status) } : { exitCode };
}

function feed(socket: WebSocket, stdin: Readable): void {
  stdin.on('data', (chunk: Buffer) => {
    // Backpressure: the next chunk is read once this one has been sent.
    stdin.pause();
    socket.send(Buffer.concat([Buffer.of(channels.stdin), chunk]), () => stdin.resume());
  });
  stdin.once('end', () => {
    send(socket, channels.close, Buffer.of(channels.stdin));
  });
  socket.once('close', () => stdin.removeAllListeners('data').pause());
}

function send(socket: WebSocket, channel: number, content: Buffer): void {
  if (socket.readyState === WebSocket.OPEN) socket.send(Buffer.concat([Buffer.of(channel), content]));
}
