import { channels } from '../../api/formats/channels.ts';
import { createDeadline } from '../../base/deadline.ts';
import { isTrue } from '../http/request-info.ts';
import { pipeOrDiscard } from './pipe-or-discard.ts';
import type { ChannelRequest } from './serve-channels.ts';
import { resizeProcessTerminal, type AttachedProcess, streamProcessOutput } from './attached-process.ts';
import { SpdyConnection } from './spdy/spdy-connection.ts';
import type { SpdyStream } from './spdy/spdy-stream.ts';
import { upgradeToSpdy } from './take-connection.ts';

const openMs = 30_000; // Kubernetes' timeout for opening all streams
const closeMs = 5_000;
const maxResizeLength = 1_024;
const names = new Map<number, string>([
  [channels.stdout, 'stdout'],
  [channels.stderr, 'stderr'],
  [channels.outcome, 'error'],
]);

/** Like `serveChannels`, for clients that open one SPDY stream per stream of the program. */
export async function serveStreams(
  asked: ChannelRequest,
  protocol: string,
  program: AttachedProcess,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = asked;
  const wanted = chooseStreams(asked.query);
  const streams = new Map<string, SpdyStream>();
  const complete = Promise.withResolvers<undefined>();
  const connection = await upgradeToSpdy(asked, protocol);
  const spdy = new SpdyConnection(connection, clock, (stream) => {
    const name = stream.headers.get('streamtype') ?? '';
    if (!wanted.includes(name) || streams.has(name)) {
      stream.destroy();
      return;
    }
    streams.set(name, stream);
    if (streams.size === wanted.length) complete.resolve(undefined);
  });
  const cut = (): void => {
    connection.destroy();
  };
  using deadline = createDeadline(clock, openMs, 'waiting for the streams of a session', signal);
  deadline.signal.addEventListener('abort', cut, { once: true });
  const over = spdy.serve();
  await Promise.race([over, complete.promise]);
  deadline.lift();
  if (connection.destroyed) return;
  // kubectl treats an empty error stream as success, even if the connection broke. Writing a space first makes it fail to
  // parse the stream unless a complete Status follows.
  streams.get('error')?.write(' ');
  feed(streams, program);
  const shown = streamProcessOutput(program, async (channel, content) => {
    await streams.get(names.get(channel) ?? '')?.send(content);
  });
  await Promise.race([over, shown.then(() => Promise.all([...streams.values()].map(endStream)))]);
  connection.end();
  // Wait for the client to close the connection after reading everything. Closing it earlier could lose the last output.
  await Promise.race([over, clock.sleep(closeMs)]);
  cut();
}

function chooseStreams(query: URLSearchParams): readonly string[] {
  const hasTerminal = isTrue(query.get('tty'));
  const given = ['stdin', 'stdout', 'stderr'].filter((name) => isTrue(query.get(name)));
  // With a terminal, stderr is merged into stdout.
  return [
    'error',
    ...given.filter((name) => name !== 'stderr' || !hasTerminal),
    ...(hasTerminal ? ['resize'] : []),
  ];
}

function feed(streams: ReadonlyMap<string, SpdyStream>, program: AttachedProcess): void {
  const stdin = streams.get('stdin');
  if (stdin === undefined) program.stdin.end();
  else pipeOrDiscard(stdin, program.stdin);
  let message = '';
  streams.get('resize')?.on('data', (chunk: Buffer) => {
    const lines = `${message}${chunk.toString('latin1')}`.split('\n');
    message = (lines.pop() ?? '').slice(0, maxResizeLength);
    for (const line of lines) resizeProcessTerminal(program, line);
  });
}

function endStream(stream: SpdyStream): Promise<void> {
  return new Promise((resolve) => {
    stream.once('close', resolve);
    stream.end(resolve);
  });
}
