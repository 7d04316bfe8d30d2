import assert from 'node:assert/strict';
import path from 'node:path';

import { isConsensusError } from '../../../src/consensus/consensus-error.ts';
import { readPeersFile } from '../../../src/consensus/membership/peers-file.ts';
import { ConsensusCluster, type ConsensusMember } from '../../support/consensus/consensus-cluster.ts';
import { commitTo, mustCommit, put } from '../../support/contracts/store-contract.ts';
import { waitUntil } from '../../support/wait-until.ts';

const deadline = (): AbortSignal => AbortSignal.timeout(10_000);

describe('consensus/membership', function () {
  this.timeout(60_000);
  let cluster: ConsensusCluster;

  beforeEach(async () => {
    cluster = await ConsensusCluster.start(3, { leaderTimeoutMs: 1_500 });
  });

  afterEach(() => cluster.close());

  it('adds members as spares and gives them roles, each change repeatable', async () => {
    const { membership } = (await cluster.leader()).consensus;
    assert.deepEqual(await listRoles(), { n1: 'voter', n2: 'spare', n3: 'spare' });
    await membership.assignRole('n2', 'voter', deadline());
    await membership.assignRole('n2', 'voter', deadline());
    await membership.assignRole('n3', 'stand-by', deadline());
    await membership.add(member('n3').self, deadline());
    assert.deepEqual(await listRoles(), { n1: 'voter', n2: 'voter', n3: 'stand-by' });
    await membership.assignRole('n2', 'spare', deadline());
    assert.deepEqual(await listRoles(), { n1: 'voter', n2: 'spare', n3: 'stand-by' });
  });

  it('serializes many concurrent additions', async () => {
    const { membership } = (await cluster.leader()).consensus;
    const names = ['n4', 'n5', 'n6', 'n7', 'n8'];
    const joining = names.map((name, index) => ({
      ...member('n2').self,
      name,
      id: String(1_000 + index),
      address: `${name}:8443`,
      publicKeySha256: name,
    }));
    await Promise.all(joining.map((peer) => membership.add(peer, deadline())));
    const roles = await listRoles();
    assert.deepEqual(
      names.map((name) => roles[name]),
      names.map(() => 'spare'),
    );
  });

  it('refuses to change anything on a member that does not lead', async () => {
    const { membership } = (await cluster.follower()).consensus;
    const changes = [
      membership.listNodes(deadline()),
      membership.assignRole('n1', 'spare', deadline()),
      membership.remove('n1', deadline()),
    ];
    for (const change of changes) {
      await assert.rejects(change, (error) => isConsensusError(error, 'NotLeader'));
    }
    assert.equal(membership.lastHeard().size, 0);
  });

  it('hands leadership over before the leader loses its vote', async () => {
    await cluster.promoteAll();
    const former = await cluster.leader();
    const { name } = former.self;
    await waitUntil(() => assert.equal(former.consensus.membership.lastHeard().size, 3));
    await assert.rejects(former.consensus.membership.assignRole(name, 'spare', deadline()), (error) =>
      isConsensusError(error, 'NotLeader'),
    );
    // The leadership may go on to the third before the role has changed.
    await waitUntil(async () => {
      const next = await cluster.leader();
      assert.notEqual(next.self.name, name);
      await next.consensus.membership.assignRole(name, 'spare', deadline());
    });
    assert.equal((await listRoles())[name], 'spare');
    await mustCommit(former.consensus.store, [put('/after', 'x')]);
  });

  it('does not demote the only voter', async () => {
    const { membership } = (await cluster.leader()).consensus;
    await assert.rejects(membership.assignRole('n1', 'spare', deadline()), (error) =>
      isConsensusError(error, 'NoQuorum'),
    );
  });

  it('removes a member permanently', async () => {
    await cluster.promoteAll();
    const leader = await cluster.leader();
    const removed = await cluster.follower();
    const { membership } = leader.consensus;
    await membership.remove(removed.self.name, deadline());
    assert.equal((await listRoles())[removed.self.name], undefined);
    assert.equal(membership.peers.findById(removed.self.id), undefined);
    await assert.rejects(membership.add(removed.self, deadline()), (error) =>
      isConsensusError(error, 'Fenced'),
    );
    await assert.rejects(commitTo(removed.consensus.store, [put('/stranger', 'x')]));
    await mustCommit(leader.consensus.store, [put('/rest', 'x')]);
  });

  it('hands leadership to a voter that it hears, and not to the first', async () => {
    await cluster.promoteAll();
    const leader = await cluster.leader();
    const { membership } = leader.consensus;
    const [lost, heard] = cluster.members.filter((one) => one !== leader);
    assert(lost !== undefined && heard !== undefined);
    await lost.stop();
    await waitUntil(() => {
      assert(!membership.canTakeOver(lost.self.name) && membership.canTakeOver(heard.self.name));
    });
    await assert.rejects(
      membership.assignRole(leader.self.name, 'spare', deadline()),
      /handed leadership over/,
    );
  });

  it('remembers beyond its term to whom it has handed leadership', async () => {
    await cluster.promoteAll();
    const first = await cluster.leader();
    const { name } = (await cluster.follower()).self;
    const startedMs = performance.now();
    await first.consensus.membership.transferLeadership(name, deadline());
    await waitUntil(async () => {
      const leader = await cluster.leader();
      if (leader !== first) await leader.consensus.membership.transferLeadership(first.self.name, deadline());
      assert(first.consensus.membership.canTakeOver(name));
    }, 40_000);
    // A lower bound, so a slow machine cannot fail it.
    assert(performance.now() - startedMs >= 10_000);
  });

  it('refuses a second member of the same name', async () => {
    const { membership } = (await cluster.leader()).consensus;
    const impostor = { ...member('n2').self, id: '77' };
    await assert.rejects(membership.add(impostor, deadline()), (error) => isConsensusError(error, 'Fenced'));
  });

  it("receives every member's heartbeats, and detects one that has stopped", async () => {
    const { membership } = (await cluster.leader()).consensus;
    const silent = await cluster.follower();
    await waitUntil(() => {
      assert.deepEqual([...membership.lastHeard().keys()].toSorted(), ['n1', 'n2', 'n3']);
    });
    await silent.stop();
    await waitUntil(() => {
      const heard = membership.lastHeard();
      assert.ok((heard.get(silent.self.name) ?? 0) > 1_500);
      for (const [name, ms] of heard)
        assert.ok(name === silent.self.name || ms < 1_500, `${name} ${ms} ms ago`);
    });
  });

  it('lets a stopping member wait until its vote is handed over, and detects its return', async () => {
    await cluster.promoteAll();
    const { membership } = (await cluster.leader()).consensus;
    const stopping = await cluster.follower();
    const { name } = stopping.self;
    const seen: string[] = [];
    const unsubscribe = membership.departures.subscribe(() => {
      seen.push(...membership.departures.names);
      void membership.assignRole(name, 'stand-by', deadline()).then(() => {
        membership.departures.release(new Set([name]));
      });
    });
    await stopping.consensus.leave();
    unsubscribe();
    assert.deepEqual(seen, [name]);
    assert.equal((await listRoles())[name], 'stand-by');
    await stopping.stop();
    assert(membership.departures.names.has(name));
    await stopping.restart();
    await waitUntil(() => assert.equal(membership.departures.names.size, 0));
  });

  it('does not delay a stop if there is no leader or no role controller', async () => {
    await cluster.promoteAll();
    const leader = await cluster.leader();
    const others = cluster.members.filter((one) => one !== leader);
    await leader.consensus.leave();
    await others[0]?.consensus.leave();
    await leader.stop();
    await others[0]?.stop();
    await others[1]?.consensus.leave();
  });

  it('hands the vote and the leadership to the second of two members', async () => {
    await member('n3').stop();
    const first = await cluster.leader();
    await first.consensus.membership.remove('n3', deadline());
    await first.consensus.membership.assignRole('n2', 'stand-by', deadline());
    const second = member('n2');
    // As the roles reconciler does it.
    for (const [{ consensus }, name, role] of [
      [first, 'n2', 'voter'],
      [second, 'n1', 'stand-by'],
    ] as const) {
      const { membership } = consensus;
      membership.departures.subscribe(() => {
        void membership.assignRole(name, role, deadline()).then(() => {
          membership.departures.release(new Set(['n1']));
        });
      });
    }
    await first.consensus.leave();
    assert.equal((await cluster.leader()).self.name, 'n2');
    await first.stop();
    assert.deepEqual(await listRoles(), { n1: 'stand-by', n2: 'voter' });
    await mustCommit(second.consensus.store, [put('/alone', 'x')]);
  });

  it('mirrors the member directory to a file, and starts from that file', async () => {
    const follower = await cluster.follower();
    const file = path.join(follower.dataDir, 'peers.json');
    await waitUntil(async () => {
      assert.deepEqual((await readPeersFile(file)).map(({ name }) => name).toSorted(), ['n1', 'n2', 'n3']);
    });
    await follower.stop();
    await follower.restart();
    await follower.consensus.store.readBarrier(deadline());
  });

  it('follows a member to its new address', async () => {
    await cluster.promoteAll();
    const moved = await cluster.follower();
    await moved.stop();
    await moved.move();
    const { address } = moved.self;
    await waitUntil(async () => {
      const leader = await cluster.leader();
      assert.equal(leader.consensus.membership.peers.findByName(moved.self.name)?.address, address);
    });
    // Its vote counts at the new address: without it the last two could not commit.
    const third = cluster.members.find(({ self }) => self.name !== 'n1' && self !== moved.self);
    await third?.stop();
    // On a busy machine the leadership may change meanwhile, and a commit with it have an unknown outcome.
    await waitUntil(async () => {
      await mustCommit(moved.consensus.store, [put('/moved', 'x')]);
    });
  });

  function member(name: string): ConsensusMember {
    const found = cluster.members.find(({ self }) => self.name === name);
    assert.ok(found);
    return found;
  }

  async function listRoles(): Promise<Record<string, string>> {
    const { membership } = (await cluster.leader()).consensus;
    const nodes = await membership.listNodes(deadline());
    return Object.fromEntries(nodes.map(({ name, role }) => [name, role]));
  }
});
