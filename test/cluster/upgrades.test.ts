import assert from 'node:assert/strict';

import type { LabMember } from '../../scripts/lab/spec.ts';
import { stopMember } from '../../scripts/lab/member-process.ts';
import { clusters } from '../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, applyInstances, listInstances, readContainers } from '../support/workloads/instances.ts';
import { listMembers } from '../support/observers/member-roles.ts';

describe('cluster: upgrades', function () {
  this.timeout(clusterTimeoutMs);
  /** The newest feature level of each member's release. */
  const levels = new Map<string, string>();
  const open = useTestCluster({
    name: 'upgrade',
    members: 3,
    runtime: ({ name }) => ({ environment: { MUSTER_ARTIFICIAL_FEATURE_LEVEL: levels.get(name) ?? '5' } }),
    async prepare(cluster) {
      await applyImage(cluster);
      await applyInstances(cluster, ['a', 'b', 'c']);
    },
  });

  async function restart(member: LabMember, level: string): Promise<void> {
    levels.set(member.name, level);
    await stopMember(member);
    await open().lab.start(member);
  }

  async function waitFor(states: readonly string[], featureLevel: number, member = 1): Promise<void> {
    const want = [...states, featureLevel];
    await eventually(want.join(' '), 40_000, async () => {
      const members = await listMembers(open(), member);
      const cluster = await open().get(clusters, 'cluster', { member });
      const seen = [...members.map(({ status }) => status?.state), cluster.status?.featureLevel];
      assert.deepEqual(seen, want, JSON.stringify(members.map(({ status }) => status?.message)));
    });
  }

  const tryNewField = () =>
    open().kubectl([
      'patch',
      'instance',
      'during',
      '--dry-run=server',
      '--type=merge',
      '-p',
      '{"spec":{"snapshots":{"withVolumes":true}}}',
    ]);

  it('runs mixed releases, one upgraded after the other', async () => {
    await waitFor(['Online', 'Online', 'Online'], 5);
    await restart(open().lab.member(1), '6');
    await waitFor(['Online', 'Online', 'Online'], 5, 2);
    await restart(open().lab.member(2), '6');
    await waitFor(['Online', 'Online', 'Online'], 5);
    await applyInstances(open(), ['during']);
    await assert.rejects(tryNewField(), /spec.snapshots.withVolumes needs feature level 6/);
  });

  it('raises the feature level when the upgrade is finished', async () => {
    await restart(open().lab.member(3), '6');
    await waitFor(['Online', 'Online', 'Online'], 5);
    await runMuster(open(), ['cluster', 'upgrade', '--finish']);
    await waitFor(['Online', 'Online', 'Online'], 6);
    await tryNewField();
  });

  it('blocks a member that returns with too old a release, and keeps its instances running', async () => {
    const old = open().lab.member(3);
    const before = await readContainers(old);
    await restart(old, '5');
    await waitFor(['Online', 'Online', 'Blocked'], 6);
    const [, , blocked] = await listMembers(open());
    assert.match(blocked?.status?.message ?? '', /is older than the other members .*upgrade it/);
    assert.deepEqual(await readContainers(old), before);
    const { code, stderr } = await open().tryKubectl(['get', 'instances'], { member: 3 });
    assert.equal(code, 1);
    assert.match(stderr, /this member is blocked, use another one: its Muster .* is older/);
    await applyInstances(open(), ['later-1', 'later-2', 'later-3']);
    const placed = (await listInstances(open())).filter(({ metadata }) => metadata.name.startsWith('later'));
    assert.equal(
      placed.some(({ status }) => status?.member === old.name),
      false,
    );
  });

  it('unblocks an outdated member once it is upgraded', async () => {
    await restart(open().lab.member(3), '6');
    await waitFor(['Online', 'Online', 'Online'], 6);
  });

  it('does not raise the level for an offline member, unless the user confirms it', async () => {
    await restart(open().lab.member(1), '7');
    await restart(open().lab.member(2), '7');
    await stopMember(open().lab.member(3));
    await waitFor(['Online', 'Online', 'Offline'], 6);
    const { code, stderr } = await tryMuster(open(), ['cluster', 'upgrade', '--finish']);
    assert.equal(code, 2);
    assert.match(stderr, /Member n3 is offline, and has not reported[^]*pass --yes/);
    await waitFor(['Online', 'Online', 'Offline'], 6);
    await runMuster(open(), ['cluster', 'upgrade', '--finish', '--yes']);
    await waitFor(['Online', 'Online', 'Offline'], 7);
  });
});
