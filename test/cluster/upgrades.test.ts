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
  /** What each member's release can do; '1' is the release before this one. */
  const levels = new Map<string, string>();
  const open = useTestCluster({
    name: 'upgrade',
    subnet: 20,
    members: 3,
    runtime: ({ name }) => ({ environment: { MUSTER_ARTIFICIAL_FEATURE_LEVEL: levels.get(name) ?? '1' } }),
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

  const tryHold = () =>
    open().kubectl([
      'patch',
      'instance',
      'during',
      '--dry-run=server',
      '--type=merge',
      '-p',
      '{"spec":{"hold":"x"}}',
    ]);

  it('runs mixed releases, one upgraded after the other', async () => {
    await waitFor(['Online', 'Online', 'Online'], 1);
    await restart(open().lab.member(1), '2');
    await waitFor(['Online', 'Online', 'Online'], 1, 2);
    await restart(open().lab.member(2), '2');
    await waitFor(['Online', 'Online', 'Online'], 1);
    await applyInstances(open(), ['during']);
    await assert.rejects(tryHold(), /spec.hold needs feature level 2/);
  });

  it('raises the feature level when the last member is upgraded', async () => {
    await restart(open().lab.member(3), '2');
    await waitFor(['Online', 'Online', 'Online'], 2);
    await tryHold();
  });

  it('blocks a member that returns with too old a release, and keeps its instances running', async () => {
    const old = open().lab.member(3);
    const before = await readContainers(old);
    await restart(old, '1');
    await waitFor(['Online', 'Online', 'Blocked'], 2);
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
    await restart(open().lab.member(3), '2');
    await waitFor(['Online', 'Online', 'Online'], 2);
  });

  it('does not raise the level for an offline member, unless the user confirms it', async () => {
    await restart(open().lab.member(1), '6');
    await restart(open().lab.member(2), '6');
    await stopMember(open().lab.member(3));
    await waitFor(['Online', 'Online', 'Offline'], 2);
    const { code, stderr } = await tryMuster(open(), ['cluster', 'upgrade', '--finish']);
    assert.equal(code, 2);
    assert.match(stderr, /Member n3 is offline, and has not reported[^]*pass --yes/);
    await waitFor(['Online', 'Online', 'Offline'], 2);
    await runMuster(open(), ['cluster', 'upgrade', '--finish', '--yes']);
    await waitFor(['Online', 'Online', 'Offline'], 6);
  });
});
