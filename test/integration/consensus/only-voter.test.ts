import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { ConsensusCluster } from '../../support/consensus/consensus-cluster.ts';
import { startEngineCluster, type EngineCluster } from '../../support/consensus/engine-cluster.ts';
import { mustCommit, put } from '../../support/contracts/store-contract.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const deadline = (): AbortSignal => AbortSignal.timeout(10_000);

describe('consensus: a leader that no other member could replace', function () {
  this.timeout(90_000);

  it('keeps its dqlite helper running while musterd is stalled, unlike a leader among three voters', async () => {
    const clusters: EngineCluster[] = [];
    const exited: number[] = [];
    const lastExit = Promise.withResolvers<undefined>();
    try {
      // The clock stands still, so each helper gets one pulse only. The one that has to stop starts last.
      for (const voterCount of [1, 2, 3]) {
        const cluster = await startEngineCluster(3, { firstClock: new FakeClock() });
        clusters.push(cluster);
        const [first] = cluster.nodes;
        assert(first !== undefined);
        first.engine.onExit(() => {
          exited.push(voterCount);
          if (voterCount === 3) lastExit.resolve(undefined);
        });
        const connection = await first.connect();
        for (const id of ['2', '3']) {
          await connection.addNode(id, `member:${id}`, deadline());
          if (Number(id) <= voterCount) await connection.assignRole(id, 'voter', deadline());
        }
      }
      await lastExit.promise;
      assert.deepEqual(exited, [3]);
    } finally {
      await Promise.all(clusters.map((cluster) => cluster.close()));
    }
  });

  it('keeps its term, and completes a write, while its helper is stalled', async () => {
    const cluster = await ConsensusCluster.start(1);
    try {
      const { store, helperPid } = (await cluster.leader()).consensus;
      assert(helperPid !== undefined);
      const term = store.leadership.leadingTerm;
      process.kill(helperPid, 'SIGSTOP');
      // Longer than a replaceable leader waits for a poll or a write.
      const stall = delay(6_000).then(() => process.kill(helperPid, 'SIGCONT'));
      await Promise.all([mustCommit(store, [put('/stalled', 'value')]), stall]);
      assert.equal(store.leadership.leadingTerm, term);
    } finally {
      await cluster.close();
    }
  });
});
