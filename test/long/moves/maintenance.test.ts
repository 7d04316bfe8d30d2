import assert from 'node:assert/strict';

import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { usePrompt } from '../../support/clients/prompt.ts';
import { useTestCluster, waitForMembers, writeContexts } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { watchFewestRunning } from '../../support/observers/watch-fewest.ts';
import { readWhereabouts } from '../../support/observers/whereabouts.ts';
import { applyImage, buildInstance, buildList, listInstances } from '../../support/workloads/instances.ts';

const waitLimitMs = 300_000;

describe('long: evacuation, restore and rebalancing', function () {
  this.timeout(3 * waitLimitMs);
  const cluster = useTestCluster({ name: 'maint', members: 3, prepare: applyImage });
  const { muster, refused, inside } = usePrompt(cluster);
  const kubectl = (line: string, member = 1) =>
    cluster().kubectl(line.split(' '), { member, timeoutMs: waitLimitMs });
  const patch = (what: string, spec: object) =>
    kubectl(`patch ${what} --type=merge -p ${JSON.stringify({ spec })}`);
  const apply = (kind: string, name: string, spec: object) =>
    cluster().apply({ apiVersion: musterApiVersion, kind, metadata: { name }, spec });
  const readPlaces = async (asked = 1) =>
    Object.values(await readWhereabouts(cluster(), asked))
      .toSorted()
      .join();
  const becomes = (wanted: RegExp) =>
    eventually(String(wanted), waitLimitMs, async () => assert.match(await readPlaces(), wanted));
  const waitForState = (name: string, state: string, member = 1) =>
    eventually(`${name} ${state}`, waitLimitMs, async () => {
      const { status } = await cluster().get(members, name, { member });
      assert.equal(status?.state, state, JSON.stringify(status?.evacuation));
    });
  const waitForVoters = () =>
    eventually('three voters', waitLimitMs, async () => {
      const all = await cluster().list(members);
      assert.ok(all.every(({ status }) => status?.databaseRole === 'voter' && status.state === 'Online'));
    });
  const launch = async (count: number, { placement, ...spec }: Partial<InstanceSpec> = {}, member = 'n3') => {
    const names = Array.from({ length: count }, (_, number) => `c${number}`);
    await cluster().apply(
      buildList(names.map((name) => buildInstance(name, { ...spec, placement: { ...placement, member } }))),
    );
    await kubectl('wait --for=condition=Ready instances --all --timeout=280s');
    return names;
  };

  beforeEach(async () => {
    await kubectl('delete instances,disruptionbudgets --all');
    await patch('member n1 n2 n3', { evacuated: null, evacuation: null, scheduling: null });
    await patch('cluster cluster', { rebalancing: null });
  });

  it('takes the evacuation mode from a profile, unless --action overrides it', async () => {
    await muster('profile create stays cluster.evacuate=stop');
    await launch(1, { profiles: ['default', 'stays'] });
    await muster('cluster evacuate n3 -y');
    assert.equal(await readPlaces(), 'stopped on n3');
    await muster('cluster evacuate n3 -y --action refresh-migrate');
    assert.match(await readPlaces(), /^n[12]$/);
  });

  it('starts nothing on an evacuated member, also after a restart of it', async () => {
    await launch(1);
    await muster('cluster evacuate n3 -y --action stop');
    await cluster().kill(cluster().lab.member(3));
    await cluster().lab.start(cluster().lab.member(3));
    await muster('launch busybox late --target n3 --no-wait');
    await patch('instance c0', { description: 'seen' });
    await kubectl('wait --for=jsonpath={.status.observedGeneration}=2 instance/c0 --timeout=200s');
    assert.match(await muster('info late'), /n3 is evacuated/);
    assert.equal((await readWhereabouts(cluster()))['c0'], 'stopped on n3');
    await muster('cluster restore n3 -y');
    await becomes(/^n3,n3$/);
  });

  it('kills an instance that exceeds its stop timeout, and moves a stopped one without starting it', async () => {
    await launch(2, { boot: { stopSeconds: 2 } });
    await inside('c0', 'echo "::shutdown:/bin/sleep 9999" >>/etc/inittab; kill -HUP 1');
    await muster('stop c1');
    await muster('cluster evacuate n3 -y');
    assert.match(await readPlaces(), /^n[12],stopped on n[12]$/);
  });

  it("remembers an instance's original member through a skipped restore and a second evacuation", async () => {
    await launch(1);
    await muster('cluster evacuate n3 -y');
    const refuge = await readPlaces();
    await muster(`cluster evacuate ${refuge} -y`);
    await muster(`cluster restore ${refuge} -y`);
    await muster('cluster restore n3 --action skip');
    assert.equal(await readPlaces(), refuge === 'n1' ? 'n2' : 'n1');
    await muster('cluster restore n3 -y');
    assert.equal(await readPlaces(), 'n3');
  });

  for (const [policy, rigor, wanted] of [
    ['spread', 'strict', /^n1,n2,stopped on n3$/],
    ['spread', 'permissive', /^n1,n[12],n2$/],
    ['compact', 'strict', /^(n[12]),\1,\1$/],
    ['compact', 'permissive', /^(n[12]),\1,\1$/],
  ] as const) {
    it(`keeps to a placement group: ${policy}, ${rigor}`, async () => {
      await apply('PlacementGroup', 'rule', { policy, rigor });
      await launch(3, { placement: { placementGroup: 'rule' } });
      if (wanted.source.includes('stopped'))
        await refused('cluster evacuate n3 -y', /default\/c\d does not leave n3/);
      else await muster('cluster evacuate n3 -y');
      assert.match(await readPlaces(), wanted);
    });
  }

  it('interrupts no more than a disruption budget allows', async () => {
    await launch(3);
    await apply('DisruptionBudget', 'few', { selector: {}, minAvailable: 3 });
    await kubectl('wait --for=jsonpath={.status.available}=3 disruptionbudget/few');
    const fewest = await watchFewestRunning(cluster(), '', async () => {
      await assert.rejects(kubectl('drain n3 --timeout=4s'), /disruption budget few allows no/);
      await muster('cluster evacuate n3 -y --no-wait');
      await waitForState('n3', 'Evacuating');
      assert.match(await kubectl('get member n3 -o json'), /waiting for disruption budget few/);
      await patch('disruptionbudget few', { minAvailable: 2 });
      await waitForState('n3', 'Evacuated');
    });
    assert.equal(fewest, 2);
    await patch('disruptionbudget few', { minAvailable: 3 });
    await muster('cluster restore n3 -y --ignore-budgets');
    assert.equal(await readPlaces(), 'n3,n3,n3');
  });

  it('moves the instances back if the member is restored during its evacuation', async () => {
    await launch(3);
    await patch('member n3', { evacuated: true });
    await eventually('a move', waitLimitMs, async () =>
      assert.ok((await listInstances(cluster())).some(({ status }) => status?.evacuation !== undefined)),
    );
    await patch('member n3', { evacuated: false });
    await eventually('its end', waitLimitMs, async () => {
      for (const { status } of await listInstances(cluster()))
        assert.equal(status?.evacuation ?? status?.move, undefined);
    });
    await becomes(/^n3,n3,n3$/);
  });

  it('rebalances when it is switched on, as the plan said, and leaves what is pinned', async () => {
    const memoryBytes = (await cluster().get(members, 'n3')).status?.capacity?.memoryBytes ?? 0;
    await launch(3, { resources: { memory: `${Math.floor(memoryBytes / 2 ** 20 / 5)}Mi` } });
    await patch('instance c1 c2', { placement: null });
    await patch('cluster cluster', { rebalancing: { thresholdPercent: 15, holdSeconds: 1 } });
    await kubectl('wait --for=condition=Ready instances --all');
    const [, to] =
      /default\/c1 +Move +(n\d).*rebalancing is off/s.exec(await muster('cluster balance')) ?? [];
    assert.equal(await readPlaces(), 'n3,n3,n3');
    await patch('cluster cluster', { rebalancing: { enabled: true } });
    await becomes(/^n1,n2,n3$/);
    assert.partialDeepStrictEqual(await readWhereabouts(cluster()), { c0: 'n3', c1: to });
    assert.match(await muster('cluster balance'), /^No instance needs to move/);
  });

  it('needs --force while another voter is offline', async () => {
    await waitForVoters();
    await cluster().kill(cluster().lab.member(2));
    try {
      await waitForState('n2', 'Offline');
      await refused('cluster evacuate n3 -y', /no quorum without n3: voters are offline \(n2\)/);
      assert.match(await muster('cluster evacuate n3 -y --force'), /n3 is evacuated/);
    } finally {
      await cluster().lab.start(cluster().lab.member(2));
    }
  });

  it('evacuates 20 containers although the leader is killed in the middle', async () => {
    // Three voters have to be left, or the leader takes the majority along.
    await cluster().lab.up(4);
    await writeContexts(cluster());
    await waitForMembers(cluster(), 4);
    const names = await launch(20, {}, 'n4');
    for (const name of names)
      await cluster().kubectl(['exec', name, '--', 'sh', '-c', 'hostname >/root/mark']);
    await patch('member n4', { evacuated: true });
    const countLeft = async () =>
      (await listInstances(cluster(), 4)).filter(({ status }) => status?.member === 'n4').length;
    await eventually('the first arrival', waitLimitMs, async () => assert.ok((await countLeft()) < 20));
    const leader =
      (await cluster().list(members)).findIndex(
        ({ status }) => status?.roles?.includes('database-leader') === true,
      ) + 1;
    assert.notEqual(await countLeft(), 0);
    await cluster().kill(cluster().lab.member(leader));
    await waitForState('n4', 'Evacuated', 4);
    assert.equal(await countLeft(), 0);
    await cluster().lab.start(cluster().lab.member(leader));
    await becomes(/^(n[123],?){20}$/);
    for (const name of names) assert.equal(await kubectl(`exec ${name} -- cat /root/mark`), `${name}\n`);
  });
});
