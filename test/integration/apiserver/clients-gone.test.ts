import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { request } from 'node:https';
import { pino } from 'pino';
import type { Store } from '../../../src/consensus/store/store.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { eventually } from '../../support/eventually.ts';
import { waitUntil } from '../../support/wait-until.ts';

const path = '/api/v1/namespaces/default/configmaps';

interface Line {
  readonly level: number;
  readonly msg: string;
}

describe('apiserver: clients that disconnect early', () => {
  const lines: Line[] = [];
  let server: TestApiServer;

  before(async () => {
    const logger = pino(
      { level: 'debug' },
      { write: (line: string) => lines.push(JSON.parse(line) as Line) },
    );
    server = await startTestApiServer({ logger });
    holdReads(server.store);
  });
  after(() => server.close());
  beforeEach(() => lines.splice(0));

  let heldReads = 0;

  /** Lists wait until their client is gone, and fail then as the real store does. */
  function holdReads(store: Store): void {
    store.readBarrier = (signal) =>
      new Promise((_resolve, reject) => {
        heldReads += 1;
        const fail = (): void => reject(new Error('the read was given up'));
        signal.addEventListener('abort', fail, { once: true });
      });
  }

  async function expectNoFuss(): Promise<void> {
    await eventually('line about the client', 20_000, async () => {
      await Promise.resolve();
      assert.ok(lines.some(({ msg }) => msg === 'a client disconnected before the response'));
    });
    assert.deepEqual(
      lines.filter(({ level }) => level >= 40),
      [],
    );
  }

  it('logs no error for an HTTP/2 stream that was reset', async () => {
    const { caPem: ca, certPem: cert, keyPem: key } = server.adminTls;
    const session = connect(server.url, { ca, cert, key, servername: 'localhost' });
    await once(session, 'connect');
    const stream = session.request({ ':path': path });
    await new Promise((resolve) => session.ping(Buffer.alloc(8), resolve));
    stream.close(8);
    await expectNoFuss();
    session.destroy();
  });

  it('logs no error for an HTTP/1.1 connection that was closed', async () => {
    const { caPem: ca, certPem: cert, keyPem: key } = server.adminTls;
    const heldBefore = heldReads;
    const asked = request(`${server.url}${path}`, { ca, cert, key, servername: 'localhost' });
    asked.on('error', () => undefined);
    asked.end();
    await once(asked, 'finish');
    await waitUntil(() => assert(heldReads > heldBefore));
    asked.destroy();
    await expectNoFuss();
  });
});
