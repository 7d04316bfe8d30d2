import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { joinCluster } from '../../../src/membership/joining/join-cluster.ts';
import { createPrivateKeyPem, fingerprintOf } from '../../../src/membership/pki/keys.ts';
import { createTestPki } from '../../support/certificates.ts';

interface Reply {
  readonly code: number;
  readonly body: object;
}

const { signal } = new AbortController();
const hastyClock = { ...systemClock, sleep: () => new Promise<void>((resolve) => setTimeout(resolve, 5)) };

describe('daemon: asking to join', () => {
  /** Joins a cluster of one member that gives these answers, one after the other. */
  async function join(replies: readonly Reply[], expiresMs: number): Promise<string> {
    const pki = await createTestPki();
    const { certPem, keyPem } = await pki.issueMember('a');
    const left = [...replies];
    const server = createServer({
      cert: certPem + pki.caPem,
      key: keyPem,
      requestCert: true,
      rejectUnauthorized: false,
    });
    server.on('request', (request, response) => {
      request.resume();
      const { code, body } = left.shift() ?? { code: 500, body: {} };
      response.writeHead(code).end(JSON.stringify(body));
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const token = {
      serverName: 'b',
      secret: 'x',
      fingerprint: fingerprintOf(pki.caPem),
      addresses: [`127.0.0.1:${(server.address() as AddressInfo).port}`],
      expiresAt: formatTimestamp(expiresMs),
    };
    const host = { address: '127.0.0.1:1', keyPem: createPrivateKeyPem(), version: '1' };
    const featureLevels = ownFeatureLevels;
    const options = { token, ...host, featureLevels, clock: hastyClock, report: () => undefined };
    try {
      return (await joinCluster(options, signal)).id;
    } finally {
      server.close();
      server.closeAllConnections();
    }
  }

  it('retries a member that has named a leader that is gone', async () => {
    const elsewhere = { code: 307, body: { leaderAddress: `127.0.0.1:${await findFreePort()}` } };
    const joined = { code: 200, body: { id: '7' } };
    assert.equal(await join([elsewhere, elsewhere, elsewhere, joined], Date.now() + 60_000), '7');
  });

  it("reports the cluster's reason for a refusal, also if the token has expired by the host's clock", async () => {
    const refused = { code: 409, body: { message: 'the cluster already has a member named b' } };
    await assert.rejects(join([refused], 0), /refused: the cluster already has a member named b/);
    const forgotten = { code: 403, body: { message: 'the join token for b is not valid: it was used' } };
    await assert.rejects(join([forgotten], 0), /is not valid: it expired at 1970/);
  });
});
