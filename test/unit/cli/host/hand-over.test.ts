import assert from 'node:assert/strict';
import { findFreePort } from '../../../../scripts/lab/find-free-port.ts';
import { fetchKubeconfig, offerKubeconfig } from '../../../../src/cli/host/kubeconfig-handover.ts';

describe('cli/host: the hand-over of a kubeconfig', () => {
  it('is served only to a client with the key, until it has confirmed the receipt', async () => {
    const right = { key: 'ab'.repeat(32), port: await findFreePort() };
    const kubeconfig = 'kind: Config\n'.repeat(10_000);
    const offer = offerKubeconfig(right, kubeconfig, AbortSignal.timeout(10_000));
    const kept: string[] = [];
    const keep = (text: string) => Promise.resolve(void kept.push(text));
    await assert.rejects(fetchKubeconfig({ ...right, key: 'cd'.repeat(32) }, '127.0.0.1', keep));
    await assert.rejects(
      fetchKubeconfig(right, '127.0.0.1', () => Promise.reject(new Error('disk full'))),
      /disk full/,
    );
    await fetchKubeconfig(right, '127.0.0.1', keep);
    await offer;
    await assert.rejects(fetchKubeconfig(right, '127.0.0.1', keep), /ECONNREFUSED/);
    assert.deepEqual(kept, [kubeconfig]);
  });

  it('times out if no client connects', async () => {
    const offer = offerKubeconfig({ key: 'ab'.repeat(32), port: 0 }, '', AbortSignal.timeout(20));
    await assert.rejects(offer, /aborted/);
  });
});
