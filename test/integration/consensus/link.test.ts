import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createSecureServer, connect as connectHttp2, type Http2SecureServer } from 'node:http2';
import { get } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';

import { systemClock } from '../../../src/base/clock.ts';
import { scanClientHello } from '../../../src/consensus/link/client-hello.ts';
import type { MemberListenerRoutes } from '../../../src/consensus/link/member-listener.ts';
import { startLink, type Link } from '../../../src/consensus/link/link.ts';
import { peerProtocol, raftProtocol } from '../../../src/consensus/link/pinned-tls.ts';
import { createTestPki, type IssuedCertificate } from '../../support/certificates.ts';

describe('consensus/link', function () {
  this.timeout(20_000);
  let certificate: IssuedCertificate;
  let link: Link;
  let api: Http2SecureServer;
  let routes: MemberListenerRoutes;
  const remotes: string[] = [];
  const hellos: Buffer[] = [];

  before(async () => {
    certificate = await (await createTestPki()).issueMember('n1');
    const { certPem: cert, keyPem: key } = certificate;
    api = createSecureServer({ cert, key, allowHTTP1: true }, (request, response) => {
      response.end(`http/${request.httpVersion}`);
    });
    routes = {
      api(socket, remote) {
        remotes.push(remote.address);
        api.emit('connection', socket);
      },
      peer(socket) {
        const stream = new TLSSocket(socket, { isServer: true, cert, key, ALPNProtocols: [peerProtocol] });
        stream.on('data', (chunk: Buffer) => stream.write(`peer:${chunk.toString()}`));
      },
      raft(socket, hello) {
        hellos.push(hello);
        socket.destroy();
      },
    };
    link = await startLink({ host: '127.0.0.1', port: 0 }, routes, systemClock);
  });

  after(async () => {
    await link.close();
    api.close();
  });

  it("routes HTTP/2 to the API server, with the client's address", async () => {
    const session = connectHttp2(`https://127.0.0.1:${link.port}`, { rejectUnauthorized: false });
    const stream = session.request({ ':path': '/' });
    stream.setEncoding('utf8');
    let body = '';
    for await (const chunk of stream) body += String(chunk);
    session.close();
    assert.deepEqual([body, remotes.at(-1)], ['http/2.0', '127.0.0.1']);
  });

  it('routes HTTP/1.1 to the API server', async () => {
    const body = await new Promise<string>((resolve, reject) => {
      get(`https://127.0.0.1:${link.port}/`, { rejectUnauthorized: false, agent: false }, (response) => {
        response.setEncoding('utf8').on('data', resolve);
      }).on('error', reject);
    });
    assert.equal(body, 'http/1.1');
  });

  it('routes the peer protocol to the peer server', async () => {
    const socket = connectTls({
      host: '127.0.0.1',
      port: link.port,
      rejectUnauthorized: false,
      ALPNProtocols: [peerProtocol],
    });
    await once(socket, 'secureConnect');
    socket.write('hello');
    const [answer] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    assert.equal(answer.toString(), 'peer:hello');
  });

  it('hands over a Raft connection together with the bytes already read', async () => {
    const options = { host: '127.0.0.1', port: link.port, rejectUnauthorized: false };
    const socket = connectTls({ ...options, ALPNProtocols: [raftProtocol] });
    socket.on('error', () => undefined);
    await new Promise((resolve) => socket.once('close', resolve));
    assert.equal(hellos.length, 1);
    assert.deepEqual(scanClientHello(hellos[0] ?? Buffer.alloc(0)), {
      kind: 'hello',
      protocols: [raftProtocol],
    });
  });

  it('accepts a thousand clients that all connect before any of them sends data', async () => {
    const known = remotes.length;
    const sockets = Array.from({ length: 1_000 }, () =>
      connectTcp(link.port, '127.0.0.1').on('error', () => undefined),
    );
    const closed = sockets.map((socket) => new Promise((resolve) => socket.once('close', resolve)));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
    // No TLS, which the API server refuses without much work.
    for (const socket of sockets) socket.resume().end('GET / HTTP/1.1\r\n\r\n');
    await Promise.all(closed);
    assert.equal(remotes.length - known, sockets.length);
  });

  it('reports which port is taken', async () => {
    const second = startLink({ host: '127.0.0.1', port: link.port }, routes, systemClock);
    await assert.rejects(second, new RegExp(`listening on 127.0.0.1:${link.port}`));
  });
});
