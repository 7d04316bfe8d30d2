import assert from 'node:assert/strict';
import { namespaces, secrets } from '../../../../src/api/builtin.ts';
import { members } from '../../../../src/api/generated/resources.ts';
import { silentLogger } from '../../../../src/base/logger.ts';
import type { Peer } from '../../../../src/consensus/membership/membership.ts';
import { reconcileEssentials } from '../../../../src/membership/founding/reconcile-essentials.ts';
import { buildJoinTokenSecret } from '../../../../src/membership/client/join-token-secret.ts';
import { FakeClock } from '../../../support/fake-clock.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

function start() {
  const clock = new FakeClock();
  const clusterApi = new MemoryClusterApi();
  const store = { revision: 10 };
  const seen = { syncs: 0, fails: false };
  const peers: Peer[] = [];
  const stop = new AbortController();
  const running = reconcileEssentials(
    {
      store,
      clusterApi,
      clock,
      logger: silentLogger,
      peers: { list: () => peers },
      syncDefinitions() {
        seen.syncs += 1;
        return seen.fails ? Promise.reject(new Error('no quorum')) : Promise.resolve();
      },
      hasArrived: () => false,
      authority: { certPem: '' },
    },
    stop.signal,
  );
  return {
    clock,
    clusterApi,
    store,
    peers,
    seen,
    pass: async (minutes: number): Promise<void> => {
      for (let second = 0; second < minutes * 60; second += 1) await clock.advance(1_000);
    },
    end: async (): Promise<void> => {
      stop.abort();
      await running;
    },
  };
}

describe('reconcileEssentials', () => {
  it('is idle while nothing is written', async () => {
    const { seen, pass, end } = start();
    await pass(10);
    await end();
    assert.equal(seen.syncs, 1);
  });

  it('recreates an essential object that a user has deleted', async () => {
    const { clusterApi, store, pass, end } = start();
    await pass(2);
    await clusterApi.delete(namespaces, { name: 'default' }, {});
    store.revision += 1;
    await pass(1);
    await end();
    assert.ok(await clusterApi.get(namespaces, { name: 'default' }));
  });

  it('makes the Member of a peer whose join was interrupted', async () => {
    const { clusterApi, store, peers, pass, end } = start();
    await pass(2);
    peers.push({ id: '2', name: 'n2', address: 'n2:8443', publicKeySha256: 'aa', failureDomain: 0 });
    store.revision += 1;
    await pass(1);
    await end();
    assert.equal((await clusterApi.get(members, { name: 'n2' }))?.spec.address, 'n2:8443');
  });

  it('tries again what has failed', async () => {
    const { seen, clusterApi, pass, end } = start();
    seen.fails = true;
    await pass(2);
    seen.fails = false;
    await pass(1);
    await end();
    assert.ok(seen.syncs > 3);
    assert.ok(await clusterApi.get(namespaces, { name: 'default' }));
  });

  it('removes expired tokens without any other event', async () => {
    const { clock, clusterApi, pass, end } = start();
    const expiresAt = new Date(clock.now() + 5 * 60_000).toISOString();
    const token = buildJoinTokenSecret({ memberName: 'n2', secretSha256: 'aa', expiresAt });
    await clusterApi.create(secrets, token);
    await pass(4);
    assert.equal((await clusterApi.list(secrets, {})).items.length, 1);
    await pass(2);
    await end();
    assert.equal((await clusterApi.list(secrets, {})).items.length, 0);
  });
});
