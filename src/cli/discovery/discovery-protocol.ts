import type { Socket } from 'node:net';

/** IPv4 multicast group and UDP port of the question, and TCP port of the session: those of MicroCloud. */
export const discoveryGroup = '239.100.100.100';
export const discoveryPort = 9_444;
/** Longer ones are not looked at. */
export const longestDatagram = 500;
/** One line of JSON. */
export const longestMessage = 8_192;

const protocol = 'muster-discovery/1';

/** The initiator's response to any query. It is neither secret nor trusted. */
export interface Announcement {
  readonly sessionId: string;
  /** Name of the member that has opened the session. */
  readonly name: string;
  readonly port: number;
}

/** A host's encrypted join request. The nonce binds the response to it. */
export interface JoinIntent {
  readonly nonce: string;
  readonly name: string;
  readonly address: string;
}

/** The encrypted response to a join request. */
export interface JoinVerdict {
  readonly nonce: string;
  readonly token?: string;
  readonly refusal?: string;
}

export function encodeQuestion(): Buffer {
  return Buffer.from(JSON.stringify({ protocol }));
}

export function isQuestion(datagram: Buffer): boolean {
  return parse(datagram) !== undefined;
}

export function encodeAnnouncement({ sessionId, name, port }: Announcement): Buffer {
  return Buffer.from(JSON.stringify({ protocol, sessionId, name, port }));
}

export function parseAnnouncement(datagram: Buffer): Announcement | undefined {
  const { sessionId, name, port } = parse(datagram) ?? {};
  const isGood =
    typeof sessionId === 'string' &&
    /^[0-9a-f]{32}$/.test(sessionId) &&
    typeof name === 'string' &&
    /^[a-z0-9-]{1,63}$/.test(name) &&
    typeof port === 'number' &&
    Number.isInteger(port) &&
    port > 0 &&
    port < 65_536;
  return isGood ? { sessionId, name, port } : undefined;
}

/** Undefined for what is not of this protocol, whatever else uses the port. */
function parse(datagram: Buffer): Readonly<Record<string, unknown>> | undefined {
  if (datagram.length > longestDatagram) return undefined;
  try {
    const fields: unknown = JSON.parse(datagram.toString());
    if (typeof fields !== 'object' || fields === null) return undefined;
    const record = fields as Readonly<Record<string, unknown>>; // looked at field by field
    return record['protocol'] === protocol ? record : undefined;
  } catch {
    return undefined; // Anybody can send anything here.
  }
}

/** The first line that the other side sends. Rejects when it is too long, or does not come. */
export async function readLine(socket: Socket, signal: AbortSignal): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  let received = '';
  const give = (): void => {
    reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'));
  };
  signal.addEventListener('abort', give, { once: true });
  socket.setEncoding('latin1');
  socket.on('data', (chunk: string) => {
    received += chunk;
    const end = received.indexOf('\n');
    if (end >= 0) resolve(received.slice(0, end));
    else if (received.length > longestMessage) reject(new Error('the peer sent a message that is too large'));
  });
  socket.once('close', () => reject(new Error('the connection was closed')));
  socket.once('error', reject);
  try {
    return await promise;
  } finally {
    signal.removeEventListener('abort', give);
  }
}
