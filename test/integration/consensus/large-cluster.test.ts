import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import path from 'node:path';
import type { TLSSocket } from 'node:tls';

import { silentLogger, type Logger } from '../../../src/base/logger.ts';
import { readPeersFile } from '../../../src/consensus/membership/peers-file.ts';
import { ConsensusCluster, type ConsensusMember } from '../../support/consensus/consensus-cluster.ts';
import { mustCommit, put } from '../../support/contracts/store-contract.ts';
import { waitUntil } from '../../support/wait-until.ts';

const deadline = (): AbortSignal => AbortSignal.timeout(10_000);

describe('consensus/peer, a cluster with event hubs', function () {
  this.timeout(90_000);
  /** The member that each member follows, and the times that a member has disconnected from it, as they log it. */
  const servers = new Map<string, string>();
  const disconnects: string[] = [];
  let cluster: ConsensusCluster;
  const spares: ConsensusMember[] = [];

  const createLog = (at = ''): Logger => ({
    ...silentLogger,
    debug({ member = '' }: { readonly member?: string }, message: string) {
      if (message.startsWith('a member is following')) servers.set(member, at);
      if (message === 'a member disconnected') disconnects.push(`${member} from ${at}`);
    },
    child: ({ member = at }: { readonly member?: string }) => createLog(member),
  });

  const waitUntilAtHubs = (): Promise<void> =>
    waitUntil(async () => {
      const leader = await cluster.leader();
      for (const { self, consensus } of spares) {
        await consensus.store.readBarrier(deadline());
        assert.notEqual(servers.get(self.name), leader.self.name);
      }
    }, 30_000);

  before(async () => {
    cluster = await ConsensusCluster.start(3, { directSpares: 0, leaderTimeoutMs: 10_000 }, createLog());
    await cluster.promoteAll();
    while (spares.length < 6) spares.push(await cluster.join());
    await waitUntilAtHubs();
  });

  after(() => cluster.close());

  it('keeps the connections of spares through an election, and loses none of their writes', async () => {
    const before = new Map(servers);
    const former = await cluster.leader();
    const term = former.consensus.store.leadership.leadingTerm ?? 0;
    disconnects.length = 0;
    const writing = Promise.all(
      spares.map(async ({ self, consensus: { store } }) => {
        let count = 0;
        // A write that was repeated after it had committed would fail its condition.
        for (; (store.readStatistics().term ?? 0) <= term; count += 1) {
          const key = `/election/${self.name}/${count}`;
          await mustCommit(store, [put(key, 'x')], [{ key, revision: 0 }]);
        }
        return count;
      }),
    );
    await cluster.killLeadingDatabase();
    const written = (await writing).reduce((sum, count) => sum + count);
    const leader = await cluster.leader();
    // The new leader's own spares are sent away one at a time, so only those of the other hubs must have stayed.
    const stayed = spares.filter(({ self }) => before.get(self.name) !== leader.self.name);
    for (const { self } of stayed)
      assert(!disconnects.includes(`${self.name} from ${before.get(self.name)}`));
    for (const { consensus } of cluster.members) {
      await consensus.store.readBarrier(deadline());
      assert.equal(consensus.store.range('/election/').entries.length, written);
    }
  });

  it('moves the spares of a hub that has become the leader to the other hubs', async () => {
    await waitUntilAtHubs();
    const hub = servers.get(spares[0]?.self.name ?? '') ?? '';
    await (await cluster.leader()).consensus.membership.transferLeadership(hub, deadline());
    await waitUntil(async () => assert.equal((await cluster.leader()).self.name, hub));
    await waitUntilAtHubs();
  });

  it('resumes the TLS session with a member that it has been connected to', async () => {
    const reused: boolean[] = [];
    const note = (message: unknown): void => {
      const { socket } = message as { socket: TLSSocket };
      socket.once('secureConnect', () => reused.push(socket.isSessionReused()));
    };
    const first = await cluster.leader();
    const other = cluster.members.slice(0, 3).find((member) => member !== first) ?? assert.fail();
    subscribe('net.client.socket', note);
    try {
      for (const [from, to] of [
        [first, other],
        [other, first],
      ] as const) {
        await from.consensus.membership.transferLeadership(to.self.name, deadline());
        await waitUntil(async () => assert.equal(await cluster.leader(), to));
        await waitUntilAtHubs();
      }
    } finally {
      unsubscribe('net.client.socket', note);
    }
    assert(reused.includes(true), JSON.stringify(reused));
  });

  it("carries a spare's report to the leader under the spare's name", async () => {
    const [spare = assert.fail()] = spares;
    await assert.rejects(spare.consensus.reports.send({}, deadline()), /NotLeader/);
    const taken: unknown[] = [];
    using _served = (await cluster.leader()).consensus.reports.serve((member, report) =>
      Promise.resolve(taken.push([member, report]) === 1),
    );
    assert.equal(await spare.consensus.reports.send({ a: 1 }, deadline()), true);
    assert.equal(await spare.consensus.reports.send({ a: 2 }, deadline()), false);
    assert.deepEqual(taken[0], [spare.self.name, { a: 1 }]);
  });

  it("remembers a spare's event hub across a restart", async () => {
    const [spare = assert.fail()] = spares;
    await waitUntil(async () => {
      const [first] = await readPeersFile(path.join(spare.dataDir, 'peers.json'));
      assert.equal(first?.name, servers.get(spare.self.name));
    });
  });

  it('connects a spare to the leader itself once it has a replica', async () => {
    const { self } = spares.at(-1) ?? assert.fail();
    const leader = await cluster.leader();
    await leader.consensus.membership.assignRole(self.name, 'voter', deadline());
    await waitUntil(() => assert.equal(servers.get(self.name), leader.self.name), 20_000);
  });
});
