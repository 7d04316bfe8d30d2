import assert from 'node:assert/strict';
import { connect as connectHttp2, type ClientHttp2Session } from 'node:http2';
import { connect as connectTcp, type Socket } from 'node:net';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { createTestClient, type TestClient } from '../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../support/apiserver/api-server.ts';
import { configMaps, hostileRequests } from './hostile-requests.ts';

const megabyte = 1024 * 1024;
// The client's copies of what it sends are in the same process; a leak or a bomb is far beyond this.
const maxGrowthMegabytes = 700;

/** The server gives each of them a right answer, and goes on as if nothing were. */
describe('apiserver: hostile input', function () {
  this.timeout(60_000);
  let server: TestApiServer;
  let admin: TestClient;
  let rssBefore = 0;

  before(async () => {
    server = await startTestApiServer();
    admin = createTestClient(server.url, server.adminTls);
    await admin.send('POST', configMaps, { metadata: { name: 'target' }, data: { a: 'b' } });
    rssBefore = process.memoryUsage().rss;
  });
  afterEach(async () => {
    const { code } = await admin.send('GET', `${configMaps}/target`);
    assert.equal(code, 200, 'the server does not answer any more');
    assert.deepEqual(Object.keys(Object.prototype), []);
  });
  after(async () => {
    const grownMegabytes = (process.memoryUsage().rss - rssBefore) / megabyte;
    await admin.close();
    await server.close();
    assert(grownMegabytes < maxGrowthMegabytes, `grown by ${Math.round(grownMegabytes)} MB`);
  });

  for (const {
    name,
    method = 'GET',
    path = configMaps,
    type,
    body,
    headers = {},
    codes,
  } of hostileRequests) {
    it(`answers ${name}`, async () => {
      const contentType = type === undefined ? {} : { 'content-type': type };
      const answer = await admin.send(method, path, body, { ...contentType, ...headers });
      assert(
        codes.includes(answer.code),
        `${answer.code}, not ${codes.join(' or ')}: ${answer.text.slice(0, 300)}`,
      );
      if (answer.code >= 400 && answer.code !== 404) assert.equal(answer.body.kind, 'Status', answer.text);
      assert(answer.text.length < 200_000, 'the answer repeats what was sent');
    });
  }

  const endpoint = () => ({ host: '127.0.0.1', port: Number(new URL(server.url).port) });

  function openTls(alpn: readonly string[] = ['http/1.1']): Promise<TLSSocket> {
    const { caPem: ca, certPem: cert, keyPem: key } = server.adminTls;
    return new Promise((resolve, reject) => {
      const socket = connectTls({
        ...endpoint(),
        ca,
        cert,
        key,
        servername: 'localhost',
        ALPNProtocols: [...alpn],
      });
      socket.once('secureConnect', () => {
        resolve(socket);
      });
      socket.once('error', reject);
    });
  }

  /** What comes back until the server ends the connection, or the patience does. */
  function readAll(socket: Socket, timeoutMs: number): Promise<string> {
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      const timer = setTimeout(() => socket.destroy(), timeoutMs);
      socket.on('data', (chunk: Buffer) => chunks.push(chunk));
      socket.on('error', () => undefined);
      socket.on('close', () => {
        clearTimeout(timer);
        resolve(Buffer.concat(chunks).toString('latin1'));
      });
    });
  }

  async function exchange(text: string, timeoutMs = 2_000): Promise<string> {
    const socket = await openTls();
    const answer = readAll(socket, timeoutMs);
    socket.write(text, 'latin1', () => undefined);
    return answer;
  }

  it('refuses an object with so many small fields that each write would take seconds', async () => {
    const data = Object.fromEntries(Array.from({ length: 60_000 }, (_, index) => [`k${index}`, '']));
    const managedFields = Array.from({ length: 12_000 }, (_, index) => ({
      manager: `m${index}`,
      operation: 'Update',
      apiVersion: 'v1',
      fieldsType: 'FieldsV1',
      fieldsV1: {},
    }));
    for (const object of [
      { metadata: { name: 'many' }, data },
      { metadata: { name: 'many', managedFields } },
    ]) {
      const { code, body } = await admin.send('POST', configMaps, object);
      assert.equal(code, 413);
      assert.match(body.message, /more than 50000 fields/);
    }
  });

  it('refuses a flood of header lines', async () => {
    const answer = await exchange(`GET / HTTP/1.1\r\nHost: x\r\n${'X-A: b\r\n'.repeat(20_000)}\r\n`);
    assert.match(answer, /^HTTP\/1\.1 431 /);
  });

  it('refuses what is not HTTP', async () => {
    assert.match(await exchange('\x16\x03\x01 nonsense\r\n\r\n'), /^HTTP\/1\.1 400 /);
  });

  it('keeps responses intact if a pipelined request expects 100-continue', async () => {
    const last = 'PUT /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\nExpect: 100-continue\r\n\r\n';
    const answer = await exchange(`GET /version HTTP/1.1\r\nHost: x\r\n\r\n${last}`);
    assert.doesNotMatch(answer, /\r\n\r\nHTTP\/1\.1 100 /);
    assert.match(answer, /HTTP\/1\.1 404 [^]*\r\n\r\n404 page not found\n$/);
  });

  it('refuses a request that states its body length twice', async () => {
    const head = `POST ${configMaps} HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n`;
    assert.match(await exchange(`${head}0\r\n\r\nGET / HTTP/1.1\r\n\r\n`), /^HTTP\/1\.1 400 /);
  });

  it('refuses 50 megabytes that come in chunks, without reading them', async () => {
    const socket = await openTls();
    const answer = readAll(socket, 10_000);
    socket.write(
      `POST ${configMaps} HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n`,
    );
    const chunk = `100000\r\n${' '.repeat(megabyte)}\r\n`;
    for (let count = 0; count < 50 && !socket.destroyed; count += 1) {
      await new Promise((resolve) => socket.write(chunk, resolve));
    }
    socket.end();
    assert.match(await answer, /^HTTP\/1\.1 413 /);
  });

  it('answers while hundreds of connections are half open', async () => {
    const sockets = Array.from({ length: 300 }, () => connectTcp(endpoint()).on('error', () => undefined));
    const started = await Promise.all(Array.from({ length: 50 }, () => openTls()));
    for (const socket of started) {
      socket.on('error', () => undefined);
      socket.write(`POST ${configMaps} HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n{`);
    }
    assert.equal((await admin.send('GET', configMaps)).code, 200);
    for (const socket of [...sockets, ...started]) socket.destroy();
  });

  it('buffers only a bounded part of a response for a client that does not read', async () => {
    const value = 'x'.repeat(500_000);
    for (let count = 0; count < 20; count += 1) {
      await admin.send('POST', configMaps, { metadata: { name: `big-${count}` }, data: { value } });
    }
    const before = process.memoryUsage().rss;
    const readers = await Promise.all(Array.from({ length: 15 }, () => openTls()));
    for (const reader of readers) {
      reader.pause();
      reader.on('error', () => undefined);
      reader.write(`GET ${configMaps} HTTP/1.1\r\nHost: x\r\n\r\n`);
    }
    for (let count = 0; count < 20; count += 1) {
      assert.equal((await admin.send('GET', `${configMaps}/target`)).code, 200);
    }
    const grown = (process.memoryUsage().rss - before) / megabyte;
    for (const reader of readers) reader.destroy();
    assert(grown < 500, `grown by ${Math.round(grown)} MB for 15 readers of 10 MB`);
  });

  it('survives streams that are reset as soon as they are opened', async () => {
    const session = await openSession();
    for (let count = 0; count < 3_000 && !session.destroyed; count += 1) {
      const stream = session.request({ ':path': configMaps });
      stream.on('error', () => undefined);
      stream.close(8);
      if (count % 200 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    session.destroy();
  });

  it('ends a session of endless header frames', async () => {
    const socket = await openTls(['h2']);
    const closed = readAll(socket, 10_000);
    const frame = (type: number, stream: number, payload: Buffer): Buffer => {
      const head = Buffer.alloc(9);
      head.writeUIntBE(payload.length, 0, 3);
      head.writeUInt8(type, 3);
      head.writeUInt32BE(stream, 5);
      return Buffer.concat([head, payload]);
    };
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    socket.write(frame(4, 0, Buffer.alloc(0)));
    // A literal header field without indexing: "x: y", over and over, and never the end of the headers.
    const field = Buffer.concat(Array.from({ length: 3_000 }, () => Buffer.from([0x00, 1, 0x78, 1, 0x79])));
    socket.write(frame(1, 1, field));
    for (let count = 0; count < 2_000 && !socket.destroyed; count += 1) {
      await new Promise((resolve) => socket.write(frame(9, 1, field), resolve));
    }
    await closed;
    assert(socket.destroyed);
  });

  function openSession(): Promise<ClientHttp2Session> {
    const { caPem: ca, certPem: cert, keyPem: key } = server.adminTls;
    return new Promise((resolve, reject) => {
      const session = connectHttp2(server.url, { ca, cert, key, servername: 'localhost' });
      session.once('connect', () => {
        resolve(session);
      });
      session.on('error', reject);
    });
  }
});
