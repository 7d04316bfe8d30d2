import type { Duplex, Readable, Writable } from 'node:stream';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { pipeOrDiscard } from './pipe-or-discard.ts';
import { SpdyConnection } from './spdy/spdy-connection.ts';
import type { SpdyStream } from './spdy/spdy-stream.ts';

/** Connects to a port in the instance, until the signal aborts. Its errors are reported to the client. */
export type ConnectToInstancePort = (port: number, signal: AbortSignal) => Promise<InstancePortConnection>;

export interface InstancePortConnection {
  readonly stdin: Writable;
  readonly stdout: Readable;
}

/**
 * Serves `kubectl port-forward`. For each local connection, the client opens one stream for data and one for errors.
 * Resolves when the client disconnects.
 */
export async function servePortForward(
  connection: Duplex,
  clock: Clock,
  connect: ConnectToInstancePort,
): Promise<void> {
  const waiting = new Map<string, SpdyStream>();
  const spdy = new SpdyConnection(connection, clock, (stream) => {
    const id = stream.headers.get('requestid') ?? '';
    const other = waiting.get(id);
    waiting.delete(id);
    if (other === undefined) {
      waiting.set(id, stream);
      stream.once('close', () => waiting.delete(id));
    } else if (isData(stream) === isData(other)) {
      stream.destroy();
      other.destroy();
    } else {
      const [data, errors] = isData(stream) ? [stream, other] : [other, stream];
      void forward(data, errors, connect);
    }
  });
  await spdy.serve();
}

function isData({ headers }: SpdyStream): boolean {
  return headers.get('streamtype') === 'data';
}

/** Never rejects. Ends when the instance's output ends or the client closes the stream. */
async function forward(data: SpdyStream, errors: SpdyStream, connect: ConnectToInstancePort): Promise<void> {
  const over = new AbortController();
  data.once('close', () => over.abort(new Error('the client has closed the connection')));
  errors.resume();
  try {
    const { stdin, stdout } = await connect(Number(data.headers.get('port')), over.signal);
    pipeOrDiscard(data, stdin);
    for await (const chunk of stdout) await data.send(chunk as Buffer);
  } catch (error) {
    if (!over.signal.aborted) errors.write(describeError(error));
  } finally {
    data.resume();
    data.end();
    errors.end();
    over.abort(new Error('the connection in the instance was closed'));
  }
}
