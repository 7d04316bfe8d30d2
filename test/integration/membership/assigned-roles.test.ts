import assert from 'node:assert/strict';
import { clusters, members } from '../../../src/api/generated/resources.ts';
import { encodeJoinToken } from '../../../src/api/formats/join-token.ts';
import { issueJoinToken } from '../../../src/membership/client/issue-join-token.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { readFile } from 'node:fs/promises';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { eventually } from '../../support/eventually.ts';

const { signal } = new AbortController();

describe('membership: the roles witness and event-hub', function () {
  this.timeout(180_000);
  this.bail(true); // each case continues from the previous one
  let daemons: DaemonCluster;
  let api: ReturnType<DaemonCluster['api']>;
  const setRoles = (name: string, roles: readonly string[]) =>
    api.mergePatch(members, { name }, { spec: { roles } }, {}, signal);
  const readStatus = async (name: string) => (await api.get(members, { name }, signal))?.status;
  const untilFollows = (name: string, wanted?: string) =>
    eventually(`the upstream of ${name}`, 60_000, async () => {
      const { leader } = (await api.get(clusters, { name: 'cluster' }, signal))?.status ?? {};
      assert.equal((await readStatus(name))?.follows, wanted ?? leader ?? 'a leader');
    });
  let spares: readonly string[] = [];

  async function join(name: string, isWitness = false): Promise<void> {
    const caPem = await readFile(`${daemons.dataDir('n1')}/cluster.crt`, 'utf8');
    const token = await issueJoinToken({ clusterApi: api, caPem, clock: systemClock }, name, signal, {
      isWitness,
    });
    assert.equal((await daemons.join(name, encodeJoinToken(token))).code, 0);
    await daemons.start(name, [], 'sim');
  }

  before(async () => {
    daemons = await DaemonCluster.create();
    await daemons.init('n1');
    await daemons.start('n1', [], 'sim');
    api = daemons.api('n1');
    await eventually('the Cluster', 60_000, () =>
      api.mergePatch(clusters, { name: 'cluster' }, { spec: { maxStandby: 0 } }, {}, signal),
    );
    await eventually('the Member', 60_000, async () =>
      assert.equal((await readStatus('n1'))?.state, 'Online'),
    );
  });
  after(() => daemons[Symbol.asyncDispose]());

  it('refuses to make the only member a witness', () =>
    assert.rejects(setRoles('n1', ['witness']), /no other member/));

  it('gives a vote to a host that joins as a witness', async () => {
    for (const name of ['n2', 'n3', 'n4']) await join(name);
    await join('n5', true);
    spares = await eventually('the roles', 60_000, async () => {
      assert.deepEqual((await readStatus('n5'))?.roles, ['database-voter', 'witness']);
      const { items } = await api.list(members, {}, signal);
      const found = items.filter(({ status }) => status?.databaseRole === 'spare');
      assert.equal(found.length, 2);
      return found.map(({ metadata }) => metadata.name);
    });
    await assert.rejects(setRoles('n5', ['witness', 'event-hub']), /a witness runs nothing/);
  });

  it("shows in each member's status which member it receives changes from", async () => {
    for (const name of [...spares, 'n5']) await untilFollows(name);
  });

  it('relays through the member with the role event-hub', async () => {
    for (const [hub = '', other = ''] of [spares, spares.toReversed()]) {
      await setRoles(hub, ['event-hub']);
      await setRoles(other, []);
      await untilFollows(hub);
      await untilFollows(other, hub);
    }
  });

  it('follows the leader again when the only event hub loses its role, or fails', async () => {
    const [other = '', hub = ''] = spares;
    await setRoles(hub, []);
    await untilFollows(other);
    await setRoles(hub, ['event-hub']);
    await untilFollows(other, hub);
    await daemons.stop(hub);
    await untilFollows(other);
  });
});
