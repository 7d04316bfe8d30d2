import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { openApiConnection, type ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import { createTestPki } from '../../support/certificates.ts';

const asked = { method: 'PUT', path: '/secret', headers: {}, body: 'secret' };

describe('runtime/api-connection', () => {
  let undo: DisposableStack;
  beforeEach(() => (undo = new DisposableStack()));
  afterEach(() => undo.dispose());

  /** With room for one connection. `closed` is the end of the first, as the server sees it. */
  async function connectTo(server: Server, trust: Pick<ApiEndpoint, 'isServer'>) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    undo.defer(() => server.close());
    const closed = new Promise((resolve) =>
      server.on('connection', (socket: Socket) => {
        socket.on('error', () => undefined).on('close', resolve);
        undo.defer(() => socket.destroy());
      }),
    );
    const { port } = server.address() as AddressInfo; // of TCP
    const connection = openApiConnection({ server: `https://127.0.0.1:${port}`, caPem: '', ...trust }, 1);
    undo.defer(() => connection.close());
    return { connection, closed };
  }

  const createMute = () => createServer((socket) => socket.resume());

  for (const [by, trust] of Object.entries({ authority: {}, key: { isServer: () => true } })) {
    it(`aborts the TLS handshake when the request is aborted, if the server is verified by its ${by}`, async () => {
      const { connection, closed } = await connectTo(createMute(), trust);
      await assert.rejects(connection.send(asked, AbortSignal.timeout(200)), { name: 'TimeoutError' });
      await closed;
    });
  }

  it('gives up a request that still waits for a free connection', async () => {
    const { connection } = await connectTo(createMute(), {});
    connection.send(asked, new AbortController().signal).catch(() => undefined);
    await assert.rejects(connection.send(asked, AbortSignal.timeout(50)), { name: 'TimeoutError' });
  });

  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    for (const isExpected of [true, false]) {
      it(`sends ${isExpected ? 'all to its server' : 'nothing to an impostor'} after the handshake, over ${maxVersion}`, async () => {
        const { certPem: cert, keyPem: key } = await (await createTestPki()).issueMember('n2');
        let heard = '';
        const server = createTlsServer({ cert, key, maxVersion }, (socket) => {
          socket.on('error', () => undefined);
          socket.on('data', (bytes) => {
            heard += String(bytes);
            socket.end();
          });
        });
        const { connection, closed } = await connectTo(server, { isServer: () => isExpected });
        const answer = connection.send(asked, AbortSignal.timeout(20_000));
        await assert.rejects(answer, isExpected ? /hang up/ : /it presented an unexpected certificate/);
        await closed;
        assert.match(heard, isExpected ? /secret/ : /^$/);
      });
    }
  }
});
