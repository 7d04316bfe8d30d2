import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTls } from 'node:tls';
import { createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';

/** What strangers send before anybody knows who they are: a fault in one request costs that request. */
describe('apiserver: raw requests without a login', () => {
  let server: TestApiServer;

  before(async () => {
    server = await startTestApiServer();
  });
  after(() => server.close());
  afterEach(async () => {
    const admin = createTestClient(server.url, server.adminTls);
    assert.equal((await admin.send('GET', '/livez')).code, 200, 'the server does not answer any more');
    await admin.close();
  });

  /** The status line, or nothing where the server ends the connection. */
  async function sendText(text: string): Promise<string> {
    const port = Number(new URL(server.url).port);
    const socket = connectTls({
      port,
      host: '127.0.0.1',
      ca: server.adminTls.caPem,
      servername: 'localhost',
    });
    const chunks: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk)).on('error', () => undefined);
    socket.write(text, 'latin1');
    await once(socket, 'close');
    return Buffer.concat(chunks).toString('latin1').split('\r\n')[0] ?? '';
  }

  const watches = [
    '/api/v1/watch/pods/%ff',
    '/api/v1/watch/pods/%',
    '/apis/muster.dev/v1alpha1/watch/namespaces/%c0/instances/%e0%a4',
  ];
  const heads = [
    ...watches.map((target) => ({ line: `GET ${target}`, more: '', want: /^HTTP\/1\.1 404 / })),
    { line: 'GET /api/v1/watch/pods/a', more: '', want: /^HTTP\/1\.1 403 / },
    { line: 'GET *', more: '', want: /^HTTP\/1\.1 40[034] / },
    { line: 'OPTIONS *', more: '', want: /^HTTP\/1\.1 40[0345] / },
    { line: 'GET http://[/', more: '', want: /^HTTP\/1\.1 40[034] / },
    { line: 'GET //%2f%00', more: '', want: /^HTTP\/1\.1 40[034] / },
    { line: 'GET /\\\\?%ff=%', more: '', want: /^HTTP\/1\.1 40[034] / },
    { line: 'CONNECT other:443', more: '', want: /^$/ },
    {
      line: 'GET /version',
      more: 'Connection: Upgrade, close\r\nUpgrade: websocket\r\n',
      want: /^HTTP\/1\.1 /,
    },
    { line: 'POST /version', more: 'Expect: 200-ok\r\n', want: /^HTTP\/1\.1 417 / },
    { line: 'GET /version', more: 'Authorization: Bearer \xff.\xff.\xff\r\n', want: /^HTTP\/1\.1 401 / },
  ];
  for (const { line, more, want } of heads) {
    it(`answers ${JSON.stringify(line + (more === '' ? '' : `, ${more.trim()}`))}`, async () => {
      const separator = more.includes('Upgrade') ? '' : 'Connection: close\r\n';
      assert.match(await sendText(`${line} HTTP/1.1\r\nHost: x\r\n${separator}${more}\r\n`), want);
    });
  }

  const streams = [
    ...watches.map((path) => ({ head: { ':path': path }, want: 404 })),
    { head: { ':path': '*', ':method': 'OPTIONS' }, want: 403 },
    { head: { ':path': '/version', expect: '200-ok' }, want: 417 },
  ];
  for (const { head, want } of streams) {
    it(`answers ${JSON.stringify(head)} over HTTP/2`, async () => {
      const session = connectHttp2(server.url, { ca: server.adminTls.caPem, servername: 'localhost' });
      const stream = session.request(head);
      const [headers] = (await once(stream, 'response')) as [{ ':status': number }];
      stream.close();
      session.close();
      assert.equal(headers[':status'], want);
    });
  }
});
