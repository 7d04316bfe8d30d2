import assert from 'node:assert/strict';

import { instanceSets, snapshots } from '../../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { findLeader, waitForRoles } from '../../support/observers/member-roles.ts';
import { applyImage, listInstances } from '../../support/workloads/instances.ts';

const names = ['db-0', 'db-1', 'db-2'];
/** At each boot, a release other than 1 overwrites the data. It then works everywhere but on db-0, which is updated last. */
const boot = `release=$(tr '\\0' '\\n' </proc/1/environ | sed -n 's/^RELEASE=//p'); [ "$release" = 1 ] || echo migrated >/data`;
const readiness = { command: ['sh', '-c', '[ "$(hostname)" != db-0 ] || ! grep -qs migrated /data'] };

describe('cluster: an in-place rollout of containers', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each test continues where the previous one ended
  const cluster = useTestCluster({ name: 'rollout', members: 3, prepare: applyImage });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const run = (name: string, script: string) =>
    runMuster(cluster(), ['exec', name, '--', 'sh', '-c', script]);
  const readData = () => Promise.all(names.map((name) => run(name, 'cat /data')));
  const readPids = async () => (await listInstances(cluster())).map(({ status }) => status?.pid);
  const changeTemplate = (spec: object) =>
    cluster().kubectl([
      'patch',
      'instanceset/db',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { template: { spec } } }),
    ]);
  const oldData = names.map((name) => `${name}\n`);

  async function assertRolledBack(specs: readonly object[]): Promise<void> {
    const { code, stdout } = await tryMuster(cluster(), ['rollout', 'status', 'db', '--timeout=150s']);
    assert.match(
      stdout,
      /0\/3 updated, 3\/3 ready: the rollout failed and was rolled back: db-\d was not ready within 12s: .*; change the template/,
    );
    assert.equal(code, 1);
    assert.deepEqual(
      (await listInstances(cluster())).map(({ spec }) => spec),
      specs,
    );
    assert.deepEqual(await readData(), oldData);
    await eventually('the snapshots are deleted', 30_000, async () =>
      assert.deepEqual(await cluster().list(snapshots), []),
    );
  }

  before(async () => {
    const spec = { image: 'busybox', config: { 'environment.RELEASE': '1' }, readiness };
    await cluster().apply({
      apiVersion: instanceSets.apiVersion,
      kind: instanceSets.kind,
      metadata: { name: 'db' },
      spec: {
        replicas: 3,
        updateStrategy: { type: 'InPlace', onFailure: 'Restore' },
        progressDeadlineSeconds: 12,
        template: { spec },
      },
    });
    await cluster().kubectl(['wait', '--for=condition=Ready', 'instanceset/db', '--timeout=100s'], {
      timeoutMs: clusterTimeoutMs,
    });
    for (const name of names)
      await run(
        name,
        `hostname >/data; cat >/boot.sh <<'EOF'\n${boot}\nEOF\nsed -i '1i ::sysinit:/bin/sh /boot.sh' /etc/inittab`,
      );
    await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 });
  });

  it('raises a limit without a restart, and keeps the data', async () => {
    const before = await readPids();
    await changeTemplate({ resources: { memory: '80Mi' } });
    await muster('rollout status db --timeout=100s');
    assert.deepEqual([await readPids(), await readData()], [before, oldData]);
  });

  it('puts back the spec and the data of every replica after a broken change', async () => {
    const specs = (await listInstances(cluster())).map(({ spec }) => spec);
    await changeTemplate({ config: { 'environment.RELEASE': '2' } });
    await eventually('the change of db-2', 60_000, async () =>
      assert.equal(await run('db-2', 'cat /data'), 'migrated\n'),
    );
    await assertRolledBack(specs);
    assert.match(
      await cluster().kubectl(['events', '--for=instanceset/db']),
      /RollingBack.*db-0 was not ready/,
    );
  });

  it('rolls back every replica although the leader is killed during the update and during the rollback', async () => {
    const specs = (await listInstances(cluster())).map(({ spec }) => spec);
    await muster('rollout retry db');
    for (const [phase, updated] of [
      ['Updating', 2],
      ['RollingBack', 2],
    ] as const) {
      await eventually(`${phase} with ${updated} replicas changed`, 100_000, async () => {
        const { status } = await cluster().get(instanceSets, 'db');
        assert.ok(status?.rollout?.phase === phase && (status.updatedReplicas ?? 0) >= updated);
      });
      const { leader } = await findLeader(cluster());
      await cluster().kill(leader);
      await cluster().lab.start(leader);
      await waitForRoles(cluster(), { 'database-leader': 1, 'database-voter': 2 });
    }
    await assertRolledBack(specs);
  });
});
