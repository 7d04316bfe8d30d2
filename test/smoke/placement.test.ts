import assert from 'node:assert/strict';
import { totalmem } from 'node:os';

import { findCondition } from '../../src/api/conditions.ts';
import type { InstancePlacement, InstanceSpec } from '../../src/api/generated/instance.ts';
import { clusterGroups, instances, placementGroups } from '../../src/api/generated/resources.ts';
import { allocatableMemoryBytes } from '../../src/api/placement/allocatable.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { buildGroup } from '../support/controllers/placement-world.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, buildList } from '../support/workloads/instances.ts';

const waits = '-';

describe('smoke: instance placement', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'placing', members: 3, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const patch = (object: string, spec: object) =>
    cluster().kubectl(['patch', object, '--type=merge', '-p', JSON.stringify({ spec })]);
  const schedule = (member: string, scheduling: string) => patch(`member/${member}`, { scheduling });

  /** Of all instances whose names begin so, once each is judged. */
  const expectMembers = (prefix: string, want: readonly string[]) =>
    eventually(`${prefix} on ${want.join()}`, 60_000, async () => {
      const found = (await cluster().list(instances)).filter(({ metadata }) =>
        metadata.name.startsWith(`${prefix}-`),
      );
      assert.ok(found.every(({ status }) => findCondition(status, 'Ready') !== undefined));
      assert.deepEqual(found.map(({ status }) => status?.member ?? waits).toSorted(), want);
    });
  /** Makes as many at once as members are expected. They are never started, which placement does not ask about. */
  async function place(
    prefix: string,
    placement: InstancePlacement,
    want: readonly string[],
    spec: Partial<InstanceSpec> = {},
  ): Promise<void> {
    await cluster().apply(
      buildList(
        want.map((_, index) => buildInstance(`${prefix}-${index}`, { running: false, placement, ...spec })),
      ),
    );
    await expectMembers(prefix, want);
  }

  it('places an instance on the named member, or else on the member with the fewest instances, and explains why', async () => {
    await place('named', { member: 'n1' }, ['n1']);
    await place('any', {}, ['n2', 'n3']);
    assert.match(
      await muster('explain placement any-0'),
      /\nn[23] +chosen +meets every.*\nn1 +suitable +has more instances/s,
    );
  });

  it('names a member or group that does not exist', async () => {
    await place('lost', { member: 'n9' }, [waits]);
    assert.match(
      await muster('explain placement lost-0'),
      /member "n9" does not exist; available: n1, n2, n3/,
    );
    await assert.rejects(muster('launch busybox astray --target @none'), /"none" does not exist/);
  });

  it('respects the scheduling modes and cluster groups of members', async () => {
    await muster('cluster group create fast');
    await patch('member/n2', { groups: ['fast'], scheduling: 'group' });
    await patch('member/n3', { groups: ['fast'], scheduling: 'manual' });
    await place('open', {}, ['n1', 'n1']);
    await place('grouped', { clusterGroup: 'fast' }, ['n2', 'n2']);
    await place('manual', { member: 'n3' }, ['n3']);
    for (const member of ['n2', 'n3']) await patch(`member/${member}`, { groups: null, scheduling: null });
  });

  it('keeps a group of members while instances name it', async () => {
    await cluster().kubectl(['delete', 'clustergroup/fast', '--wait=false']);
    await eventually('its users', 60_000, async () => {
      const { status } = await cluster().get(clusterGroups, 'fast');
      assert.match(
        findCondition(status, 'InUse')?.message ?? '',
        /^Deleting: used by instance default\/grouped-0/,
      );
    });
    await cluster().kubectl(['delete', 'instance/grouped-0', 'instance/grouped-1']);
    await cluster().kubectl(['wait', '--for=delete', 'clustergroup/fast']);
  });

  it('spreads instances across members, strictly or permissively', async () => {
    await cluster().apply(buildGroup('apart', { policy: 'spread', rigor: 'strict' }));
    await place('apart', { placementGroup: 'apart' }, ['n1', 'n2', 'n3']);
    await place('more', { placementGroup: 'apart' }, [waits, waits, waits]);
    assert.match(
      await muster('explain placement more-0'),
      /\nn3 +unsuitable +has an instance of placement group apart already/,
    );
    await patch('placementgroup/apart', { rigor: 'permissive' });
    await expectMembers('more', ['n1', 'n2', 'n3']);
  });

  it('keeps instances on one member, strictly or permissively', async () => {
    await cluster().apply(buildGroup('close', { policy: 'compact', rigor: 'strict' }));
    await muster('launch busybox first-0 --target n1 --placement-group close');
    await place('close', { placementGroup: 'close' }, ['n1']);
    for (const member of ['n1', 'n2']) await schedule(member, 'manual');
    await place('late', { placementGroup: 'close' }, [waits]);
    await patch('placementgroup/close', { rigor: 'permissive' });
    await expectMembers('late', ['n3']);
    for (const member of ['n1', 'n2']) await schedule(member, 'all');
    await eventually('its users', 60_000, async () => {
      assert.deepEqual((await cluster().get(placementGroups, 'close')).status?.usedBy, [
        'close-0',
        'first-0',
        'late-0',
      ]);
    });
  });

  it('reports a violated group, and repairs it on request or by itself', async () => {
    const waitFor = (what: string) =>
      cluster().kubectl(['wait', `--for=condition=${what}`, 'placementgroup/pair', '--timeout=60s']);
    const countMembers = async () =>
      (await cluster().get(placementGroups, 'pair')).status?.memberCounts?.length;
    await cluster().apply(buildGroup('pair', { policy: 'compact', rigor: 'strict' }));
    const spec = { running: false, placement: { placementGroup: 'pair' } };
    await cluster().apply(buildList(['pair-0', 'pair-1'].map((name) => buildInstance(name, spec))));
    await cluster().kubectl(['wait', '--for=condition=Ready', 'instance/pair-0', 'instance/pair-1']);
    await patch('placementgroup/pair', { policy: 'spread' });
    await waitFor('Satisfied=False');
    assert.match(await muster('cluster balance'), /default\/pair-1 +Move +n\d +repairs placement group pair/);
    assert.equal(await countMembers(), 1);
    await muster('cluster balance --repair');
    assert.equal(await countMembers(), 2);
    await patch('placementgroup/pair', { policy: 'compact', autoRepair: true });
    await waitFor('Satisfied');
    assert.equal(await countMembers(), 1);
  });

  it('refuses a placement group without a rule, and does not resolve a group of another namespace', async () => {
    const group = buildGroup('theirs', { policy: 'spread', rigor: 'strict' });
    await assert.rejects(cluster().apply({ ...group, spec: { policy: 'spread' } }), /spec.rigor: Required/);
    await cluster().apply({ ...group, metadata: { name: 'theirs', namespace: 'muster-system' } });
    await place('foreign', { placementGroup: 'theirs' }, [waits]);
  });

  it("does not overcommit a member's memory", async () => {
    const memory = `${Math.floor(allocatableMemoryBytes(totalmem()) / 2 ** 20)}Mi`;
    await place('large', {}, [waits, 'n1', 'n2', 'n3'], { resources: { memory } });
  });

  it('applies a CEL placement filter, and rejects an invalid one', async () => {
    const filter = (expression: string) =>
      patch('cluster/cluster', { placement: { filters: [{ name: 'own', expression }] } });
    await assert.rejects(
      filter('member.nmae == "n1"'),
      /spec.placement.filters\[0\].expression: .*undefined field 'nmae'/,
    );
    await assert.rejects(filter('member.cpus'), /must evaluate to bool/);
    await assert.rejects(
      filter('member.labels.all(a, member.labels.all(b, member.labels.all(c, a != c)))'),
      /steps for one member/,
    );
    await filter('member.name == "n1" && instance.image == "busybox"');
    await place('ruled', {}, ['n1']);
    assert.match(
      await muster('explain placement ruled-0'),
      /\nn2 +unsuitable +is refused by the cluster's filter own/,
    );
  });
});
