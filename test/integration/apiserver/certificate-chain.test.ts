import assert from 'node:assert/strict';
import { openApiConnection } from '../../../src/runtime/api-connection.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';
import { createTestPki } from '../../support/certificates.ts';

describe('apiserver: an unauthenticated client with a long certificate chain', function () {
  this.timeout(120_000);

  it("does not leak the memory of a client's certificate chain", async () => {
    await using cleanUp = new AsyncDisposableStack();
    const { url, pki } = cleanUp.adopt(await startTestApiServer(), (server) => server.close());
    const { certPem, keyPem } = await (await createTestPki()).issueClient('stranger', []);
    const stranger = openApiConnection({
      server: url,
      caPem: pki.caPem,
      certPem: `${certPem}\n`.repeat(100),
      keyPem,
      isServer: () => true,
    });
    cleanUp.defer(() => stranger.close());
    const grownBytes: number[] = [];
    for (let round = 0; round < 6; round += 1) {
      const before = process.memoryUsage.rss();
      for (let count = 0; count < 10; count += 1) {
        const answer = await stranger.send(
          { method: 'GET', path: '/api', headers: { connection: 'close' } },
          AbortSignal.timeout(30_000),
        );
        assert.equal(answer.resume().statusCode, 401);
      }
      grownBytes.push(process.memoryUsage.rss() - before);
    }
    // Chains that are kept weigh 8 MB a round. The first rounds fill holes, and the heap may grow in any one.
    assert.ok(Math.min(...grownBytes.slice(3)) < 3e6, `grew by ${grownBytes.join(', ')} bytes`);
  });
});
