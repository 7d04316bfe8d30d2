import { connect, type TLSSocket } from 'node:tls';
import fc from 'fast-check';
import { seed } from './attack.ts';
import type { Target } from './target.ts';

// Where somebody without a login has a body to send.
const paths = ['/muster/v1/join', '/muster/v1/join/questions', '/muster/v1/trust'];
const timeoutMs = 30_000;

const body = fc.record({
  path: fc.constantFrom(...paths),
  /** A little less than what the API takes at most, so that nothing is refused for its length. */
  bytes: fc.integer({ min: 2_000_000, max: 2_900_000 }),
  isChunked: fc.boolean(),
});

/** Strangers begin bodies and never end them. Answers by how many megabytes the member has grown while they wait. */
export async function holdUnfinishedBodies(target: Target, count: number): Promise<number> {
  await target.recover();
  await settle(1_000);
  target.maxMegabytes();
  await settle(500);
  const before = target.maxMegabytes();
  const sockets = await Promise.all(
    fc.sample(body, { numRuns: count, seed }).map((one) => begin(target, one)),
  );
  await settle(1_500);
  const grown = target.maxMegabytes() - before;
  for (const socket of sockets) socket.destroy();
  return grown;
}

/** Resolves when all has been taken, or refused. */
function begin(
  { port }: Target,
  { path, bytes, isChunked }: { path: string; bytes: number; isChunked: boolean },
): Promise<TLSSocket> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ALPNProtocols: ['http/1.1'] });
  const framing = isChunked ? 'Transfer-Encoding: chunked' : `Content-Length: ${bytes + 1}`;
  const head = `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n${framing}\r\n\r\n`;
  const start = isChunked ? `${(bytes + 1).toString(16)}\r\n` : '';
  return new Promise((resolve) => {
    const done = (): void => resolve(socket);
    socket.once('secureConnect', () => socket.write(`${head}${start}${' '.repeat(bytes)}`, done));
    // An answer before the end is a refusal.
    socket.on('error', done).on('close', done).on('data', done);
    setTimeout(done, timeoutMs).unref();
  });
}

function settle(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
