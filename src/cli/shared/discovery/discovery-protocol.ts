import type { Socket } from 'node:net';

/** The IPv4 multicast group and UDP port of the query, and the TCP port of the session. The same as MicroCloud's. */
export const discoveryGroup = '239.100.100.100';
export const discoveryPort = 9_444;
/** Longer datagrams are ignored. */
export const longestDatagram = 500;
/** The maximum length of a message, which is one line of JSON. */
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

export function encodeDiscoveryQuery(): Buffer {
  return Buffer.from(JSON.stringify({ protocol }));
}

export function isDiscoveryQuery(datagram: Buffer): boolean {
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

/** Returns undefined for a datagram of another protocol on the same port. */
function parse(datagram: Buffer): Readonly<Record<string, unknown>> | undefined {
  if (datagram.length > longestDatagram) return undefined;
  try {
    const fields: unknown = JSON.parse(datagram.toString());
    if (typeof fields !== 'object' || fields === null) return undefined;
    const record = fields as Readonly<Record<string, unknown>>; // each field is checked before use
    return record['protocol'] === protocol ? record : undefined;
  } catch {
    return undefined; // Any host can send arbitrary data here.
  }
}

/** Returns the first line that the peer sends. Rejects if it is too long or never arrives. */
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
