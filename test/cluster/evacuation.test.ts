import assert from 'node:assert/strict';

import { members } from '../../src/api/generated/resources.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { readWhereabouts } from '../support/observers/whereabouts.ts';
import {
  applyImage,
  buildInstance,
  buildList,
  readContainers,
  waitUntilReady,
} from '../support/workloads/instances.ts';

const modes = ['auto', 'force-stop', 'migrate', 'stop'] as const;
const atHome = { auto: 'n1', 'force-stop': 'n1', migrate: 'n1', stop: 'n1' };
const evacuated = { auto: 'n2', 'force-stop': 'stopped on n1', migrate: 'n2', stop: 'stopped on n1' };

describe('cluster: evacuation', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test goes on where the one before it ended
  const cluster = useTestCluster({ name: 'evac', members: 2, prepare: applyImage });
  const { muster, refused, inside } = usePrompt(cluster);
  const becomes = (wanted: object) =>
    eventually('these places', 90_000, async () =>
      assert.deepEqual(await readWhereabouts(cluster()), wanted),
    );

  before(async () => {
    const boot = { stopSeconds: 3_600 };
    await cluster().apply(
      buildList(
        modes.map((evacuation) =>
          buildInstance(evacuation, { evacuation, boot, placement: { member: 'n1' } }),
        ),
      ),
    );
    await waitUntilReady(cluster(), modes);
    await muster('volume create local notes --target n1');
    await muster('volume attach local notes auto /srv');
    await waitUntilReady(cluster(), ['auto']);
    await inside('auto', 'echo first | tee /root/diary /srv/diary');
    await inside('force-stop', 'echo "::shutdown:/bin/sleep 9999" >>/etc/inittab; kill -HUP 1');
  });

  it('shows the plan, and does nothing without consent', async () => {
    const before = await readContainers(cluster().lab.member(1));
    assert.match(
      await muster('cluster evacuate n1 --dry-run'),
      /auto +Move +n2.*force-stop +Kill .*migrate +Move +n2.*stop +Stop /s,
    );
    await refused('cluster evacuate n1', /pass --yes/);
    await refused('cluster evacuate n1 --action flee', /Unsupported value/);
    await cluster().kubectl(['drain', 'n1', '--dry-run=server']);
    await assert.rejects(
      cluster().kubectl(['create', '--raw', '/api/v1/namespaces/default/pods/auto/eviction', '-f', '-'], {
        input: '{}',
      }),
      /not cordoned/,
    );
    assert.deepEqual(await readContainers(cluster().lab.member(1)), before);
  });

  it('handles each instance by its evacuation mode, and transfers the leadership', async () => {
    assert.match(
      await muster('cluster evacuate n1 --yes'),
      /default\/stop remains on the member, stopped: .*\nn1 is evacuated/,
    );
    assert.deepEqual(await readWhereabouts(cluster()), evacuated);
    const [first, second] = (await cluster().list(members)).map(({ status }) => status);
    assert.deepEqual(
      [first?.state, first?.databaseRole === 'voter', second?.databaseRole],
      ['Evacuated', false, 'voter'],
    );
    assert.match(await muster('info stop'), /Waiting: stopped until its member is in service again/);
    await inside('auto', 'echo second | tee -a /root/diary /srv/diary');
  });

  it('refuses to evacuate the last member that can vote', async () => {
    await refused('cluster evacuate n2 --yes', /no quorum without n2.*--force/);
    await assert.rejects(
      cluster().kubectl(['patch', 'member', 'n2', '--type=merge', '-p', '{"spec":{"evacuated":true}}']),
      /no quorum without n2/,
    );
  });

  it('moves all instances back with their data, and starts those that were stopped', async () => {
    assert.match(await muster('cluster restore n1 --yes'), /auto +Move +n1.*stop +Start.*n1 is in service/s);
    await becomes(atHome);
    assert.equal(await inside('auto', 'cat /root/diary /srv/diary'), 'first\nsecond\nfirst\nsecond');
  });

  it('evacuates and restores a member with kubectl drain and uncordon', async () => {
    const drain = () => cluster().kubectl(['drain', 'n1'], { timeoutMs: clusterTimeoutMs });
    assert.match(await drain(), /node\/n1 drained/);
    assert.deepEqual(await readContainers(cluster().lab.member(1)), {});
    await becomes(evacuated);
    assert.doesNotMatch(await drain(), /evicting/);
    assert.match(await muster('cluster restore n1 --yes'), /still cordoned/);
    await refused('start stop', /until its member is in service again/);
    await cluster().kubectl(['uncordon', 'n1']);
    await becomes(atHome);
  });
});
