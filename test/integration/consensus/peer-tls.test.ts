import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { createSecureContext, TLSSocket, type SecureContext } from 'node:tls';

import { systemClock } from '../../../src/base/clock.ts';
import { peerProtocol, pinnedTlsOptions, peerKeySha256 } from '../../../src/consensus/link/pinned-tls.ts';
import { connectToPeer, createMemberContext } from '../../../src/consensus/peer/peer-tls.ts';
import { createTestPki, type IssuedCertificate } from '../../support/certificates.ts';

describe('consensus/peer/peer-tls', () => {
  let client: IssuedCertificate;
  let own: IssuedCertificate;
  let impostor: IssuedCertificate;

  before(async () => {
    const pki = await createTestPki();
    [client, own, impostor] = [
      await pki.issueMember('a'),
      await pki.issueMember('b'),
      await pki.issueMember('c'),
    ];
  });

  /** Dials one address once for each context, which the server then uses. Returns whether each session was resumed. */
  async function dialEach(contexts: readonly SecureContext[]): Promise<boolean[]> {
    const resumed: boolean[] = [];
    const server = createServer((socket) => {
      const options = {
        ...pinnedTlsOptions,
        isServer: true,
        requestCert: true,
        ALPNProtocols: [peerProtocol],
      };
      const stream = new TLSSocket(socket, { ...options, secureContext: contexts[resumed.length] });
      stream
        .on('error', () => stream.destroy())
        .once('secure', () => stream.end(peerKeySha256(stream) ?? 'no key'));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const peer = { id: '2', name: 'b', address, publicKeySha256: own.publicKeySha256, failureDomain: 0 };
    const sessions = new Map<string, Buffer>();
    try {
      while (resumed.length < contexts.length) {
        const signal = AbortSignal.timeout(10_000);
        const socket = await connectToPeer(peer, createMemberContext(client), systemClock, signal, {
          sessions,
        });
        resumed.push(socket.isSessionReused());
        assert.equal((await socket.toArray()).join(''), client.publicKeySha256);
      }
      return resumed;
    } finally {
      server.close();
    }
  }

  it("resumes a session, in which the server still sees the client's key", async () => {
    const context = createMemberContext(own);
    assert.deepEqual(await dialEach([context, context, context]), [false, true, true]);
  });

  it('connects again and again to a member of 0.3.0, which cannot resume', async () => {
    const context = createSecureContext({ cert: own.certPem, key: own.keyPem, minVersion: 'TLSv1.3' });
    assert.deepEqual(await dialEach([context, context, context]), [false, false, false]);
  });

  it('refuses another key at the address of a member that it has a session with', async () => {
    await assert.rejects(
      dialEach([createMemberContext(own), createMemberContext(impostor)]),
      /connecting to member b/,
    );
  });
});
