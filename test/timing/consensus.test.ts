import assert from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';

import { isConsensusError } from '../../src/consensus/consensus-error.ts';
import { silentLogger, type Logger } from '../../src/base/logger.ts';
import { ConsensusCluster, type ConsensusMember } from '../support/consensus/consensus-cluster.ts';
import { mustCommit, put, textOf } from '../support/contracts/store-contract.ts';
import { elapse } from '../support/elapse.ts';
import { eventually } from '../support/eventually.ts';
import { waitUntilStable } from '../support/wait-until.ts';

// An answer comes after 4 s at the latest; the rest is for a busy machine.
const answerLimit = (): AbortSignal => AbortSignal.timeout(10_000);

describe('consensus, timing', function () {
  this.timeout(60_000);
  const warnings: string[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (_fields: object, message: string) => warnings.push(message),
    error: (_fields: object, message: string) => warnings.push(message),
    child: () => logger,
  };
  const stopped = new Set<number>();
  let cluster: ConsensusCluster;

  before(async () => {
    cluster = await ConsensusCluster.start(3, {}, logger);
    await cluster.promoteAll();
  });

  afterEach(() => {
    for (const pid of stopped) process.kill(pid, 'SIGCONT');
    stopped.clear();
  });

  after(() => cluster.close());

  /** The node stands still and its connections stay, as when a disk hangs or a host is cut off. */
  function freeze({ consensus }: ConsensusMember): void {
    const pid = consensus.helperPid;
    assert.ok(pid !== undefined);
    process.kill(pid, 'SIGSTOP');
    stopped.add(pid);
  }

  it('writes nothing while idle', async () => {
    await Promise.all(cluster.members.map(({ consensus }) => consensus.store.readBarrier(answerLimit())));
    // The last entry may still be on its way to the followers' disks.
    const before = await waitUntilStable(
      () => Promise.all(cluster.members.map(readDatabaseFiles)),
      500,
      5_000,
    );
    const { revision } = (await cluster.leader()).consensus.store;
    await elapse(3_000, 'absence');
    assert.deepEqual(await Promise.all(cluster.members.map(readDatabaseFiles)), before);
    assert.equal((await cluster.leader()).consensus.store.revision, revision);
  });

  it('replaces a leader whose node hangs, also for clients of that member', async () => {
    const leader = await cluster.leader();
    await mustCommit(leader.consensus.store, [put('/frozen', 'before')]);
    freeze(leader);
    const others = cluster.members.filter((member) => member !== leader);
    for (const [index, { consensus }] of [...others, leader].entries()) {
      // A split vote can outlast one write's wait for a leader. Its outcome is then unknown, so a client retries.
      await eventually('a committed write', 20_000, () =>
        mustCommit(consensus.store, [put(`/frozen/${index}`, 'x')]),
      );
    }
    for (const { consensus } of cluster.members) {
      await consensus.store.readBarrier(answerLimit());
      assert.equal(consensus.store.range('/frozen/').entries.length, 3);
    }
  });

  it('rejects requests promptly on every member without quorum, and still serves cached reads', async () => {
    const leader = await cluster.leader();
    await mustCommit(leader.consensus.store, [put('/minority', '1')]);
    await Promise.all(cluster.members.map(({ consensus }) => consensus.store.readBarrier(answerLimit())));
    for (const member of cluster.members) if (member !== leader) freeze(member);
    const isRefusal = (error: unknown): boolean =>
      (['NoQuorum', 'Unknown', 'NotLeader'] as const).some((code) => isConsensusError(error, code));
    await Promise.all(
      cluster.members.map(async ({ consensus: { store } }) => {
        const write = { conditions: [], operations: [put('/minority', '2')] };
        await assert.rejects(store.commit(write, answerLimit()), isRefusal);
        await assert.rejects(store.readBarrier(answerLimit()), isRefusal);
        assert.equal(textOf(store, '/minority'), '1');
      }),
    );
  });

  it('stops all members at once without a complaint', async () => {
    await cluster.leader();
    await mustCommit((await cluster.leader()).consensus.store, [put('/last', 'x')]);
    warnings.length = 0;
    await Promise.all(cluster.members.map((member) => member.stop()));
    assert.deepEqual(warnings, []);
  });
});

/** Name, size and time of the last write of each file of the database. */
async function readDatabaseFiles({ dataDir }: ConsensusMember): Promise<readonly string[]> {
  const directory = path.join(dataDir, 'dqlite');
  const names = (await readdir(directory)).toSorted();
  const files = names.map(async (name) => {
    const { size, mtimeMs } = await stat(path.join(directory, name));
    return `${name} ${size} ${mtimeMs}`;
  });
  return await Promise.all(files);
}
