import assert from 'node:assert/strict';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { jsonResponse } from '../../../src/apiserver/http/response.ts';
import { readBody } from '../../../src/apiserver/http/request-body.ts';
import type { ExtraRoute } from '../../../src/apiserver/paths/extra-route.ts';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

const path = '/muster/v1/measure';
const measure: ExtraRoute = {
  prefix: path,
  isPublic: true,
  handle: async (exchange) => jsonResponse(200, { length: (await readBody(exchange)).length }),
};
const kilobyte = 1024;

describe('apiserver: the bodies of requests', () => {
  let server: TestApiServer;

  before(async () => {
    server = await startTestApiServer({ extraRoutes: [measure] });
  });
  after(() => server.close());

  function open(isAdmin = false): TLSSocket {
    const { caPem: ca, certPem: cert, keyPem: key } = server.adminTls;
    const port = Number(new URL(server.url).port);
    const options = { port, host: '127.0.0.1', ca, servername: 'localhost' };
    return connectTls(isAdmin ? { ...options, cert, key } : options).on('error', () => undefined);
  }

  /** The status line; nothing when the connection broke before. */
  function readStatus(socket: TLSSocket): Promise<string> {
    return new Promise((resolve) => {
      socket.once('data', (chunk: Buffer) => resolve(chunk.toString('latin1').split('\r\n')[0] ?? ''));
      socket.once('close', () => resolve(''));
    });
  }

  const head = (target: string, length: number): string =>
    `POST ${target} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: ${length}\r\n\r\n`;

  for (const { bytes, want } of [
    { bytes: 64 * kilobyte, want: 200 },
    { bytes: 65 * kilobyte, want: 413 },
  ]) {
    it(`answers ${want} to ${bytes} bytes without a login`, async () => {
      const stranger = createTestClient(server.url, { caPem: server.adminTls.caPem });
      const { code } = await stranger.send('POST', path, Buffer.alloc(bytes, 0x20));
      await stranger.close();
      assert.equal(code, want);
    });
  }

  it('applies the anonymous body limit to a user without permissions, who can still review its access', async () => {
    const bob = createTestClient(server.url, await server.tlsFor('bob'));
    const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews';
    const spec = { nonResourceAttributes: { path: '/', verb: 'get' } };
    const codes = [
      (await bob.send('POST', path, { spec })).code,
      (await bob.send('POST', path, { spec, padding: 'x'.repeat(65 * kilobyte) })).code,
      (await bob.send('POST', '/api/v1/namespaces/default/configmaps', 'x'.repeat(65 * kilobyte))).code,
    ];
    await bob.close();
    assert.deepEqual(codes, [201, 413, 403]);
  });

  it('reports only the first of many thousand validation errors', async () => {
    const admin = createTestClient(server.url, server.adminTls);
    const labels = Object.fromEntries(Array.from({ length: 20_000 }, (_, index) => [`/${index}`, '!']));
    const body = { metadata: { name: 'many', labels } };
    const { code, text } = await admin.send('POST', '/api/v1/namespaces/default/configmaps', body);
    await admin.close();
    assert.equal(code, 422);
    assert(text.length < 200_000, `the refusal has ${text.length} characters`);
  });

  it('holds no more than a megabyte of unfinished bodies for an address without a login', async () => {
    const sockets = Array.from({ length: 40 }, () => open());
    const refused = sockets.map(async (socket) => {
      socket.write(head(path, 60 * kilobyte));
      socket.write(Buffer.alloc(59 * kilobyte, 0x20));
      return /^HTTP\/1\.1 429 /.test(await readStatus(socket));
    });
    assert.equal(await Promise.race(refused), true);
    const admin = createTestClient(server.url, server.adminTls);
    const { code } = await admin.send('POST', '/api/v1/namespaces/default/configmaps', {
      metadata: { name: 'meanwhile' },
    });
    await admin.close();
    for (const socket of sockets) socket.destroy();
    const found = await Promise.all(refused);
    assert.equal(code, 201);
    assert(found.filter(Boolean).length >= 20, `${found.filter(Boolean).length} were refused`);
  });

  it('tells every client that its body is too large, however long it continues sending', async () => {
    const megabytes = 8;
    const found = new Set<string>();
    for (let attempt = 0; attempt < 20; attempt += 1) {
      const socket = open(true);
      socket.write(head('/api/v1/namespaces/default/configmaps', megabytes * kilobyte * kilobyte));
      // Nothing is read before all is sent, as many clients do.
      socket.pause();
      for (let count = 0; count < megabytes; count += 1) {
        await new Promise((resolve) => socket.write(Buffer.alloc(kilobyte * kilobyte, 0x20), resolve));
      }
      const status = readStatus(socket);
      socket.resume();
      found.add(await status);
      socket.destroy();
    }
    assert.deepEqual([...found], ['HTTP/1.1 413 Payload Too Large']);
  });
});
