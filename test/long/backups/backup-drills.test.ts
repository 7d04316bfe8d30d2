import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { backupSchedules } from '../../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { bootMs, importMachineImage } from '../../support/workloads/machines.ts';
import {
  applyImage,
  buildInstance,
  readContainers,
  waitUntilReady,
} from '../../support/workloads/instances.ts';

describe('long: backup drills', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'drills', members: 1, prepare: applyImage });
  const muster = (...args: readonly string[]) => runMuster(cluster(), args);
  const patch = (kind: string, name: string, spec: object) =>
    cluster().kubectl(['patch', kind, name, '--type=merge', '-p', JSON.stringify({ spec })]);
  const readStatus = async () => (await cluster().get(backupSchedules, 'nightly')).status;
  const place = (): string => path.join(cluster().directory, 'backups');
  const boot = { stopSeconds: 1 };

  async function assertRemoved(): Promise<void> {
    assert.doesNotMatch(
      await cluster().kubectl(['get', 'namespaces,backuprestores', '-o=name']),
      /muster-drill/,
    );
    assert.deepEqual(Object.keys(await readContainers(cluster().lab.member(1))), [
      'default_db',
      'default_web',
    ]);
  }

  function waitForRestored(): Promise<Instance> {
    return eventually('the restored instance', 60_000, async () => {
      const { items } = JSON.parse(await cluster().kubectl(['get', 'instances', '-A', '-o=json'])) as {
        items: Instance[];
      };
      const restored = items.find(({ metadata }) => metadata.namespace !== 'default');
      assert(restored?.status?.state === 'Running');
      return restored;
    });
  }

  it('skips a drill without a backup, and refuses a wrong schedule', async () => {
    await mkdir(place());
    const refused = await tryMuster(cluster(), ['backup', 'create', 'nightly', place(), '--drill', 'often']);
    assert.match(refused.stderr, /spec\.drill\.schedule/);
    await muster('backup', 'create', 'nightly', place(), '--drill', '@yearly', '--encryption', 'none');
    const { code, stderr } = await tryMuster(cluster(), ['backup', 'drill', 'nightly']);
    assert.deepEqual([code, /skipped: there is no backup yet/.test(stderr)], [1, true]);
  });

  it('passes an instance whose probe finds the data of its volume', async () => {
    await muster('volume', 'create', 'local', 'data');
    const devices = { data: { type: 'disk', disk: { path: '/data', volume: 'data' } } } as const;
    await cluster().apply(buildInstance('db', { boot, devices }));
    await cluster().apply(
      buildInstance('web', { boot, readiness: { command: ['test', '-e', '/sys/class/net/eth0'] } }),
    );
    await waitUntilReady(cluster(), ['db', 'web']);
    await muster('exec', 'db', '--', 'touch', '/data/table');
    await patch('instance', 'db', { readiness: { command: ['test', '-e', '/data/table'] } });
    await muster('backup', 'run', 'nightly');
    await muster('exec', 'db', '--', 'mv', '/data/table', '/data/later');
    await patch('instance', 'db', { readiness: null });
    const printed = await muster('backup', 'drill', 'nightly');
    assert.match(
      printed,
      /^default\/db passed in \d+ s: restored, started, and passed its readiness probe \(command\)$/m,
    );
    assert.equal(findCondition(await readStatus(), 'Restorable')?.status, 'True');
    assert.equal(await muster('exec', 'db', '--', 'ls', '/data'), 'later\n');
    await assertRemoved();
  });

  it('fails the drill of an instance whose probe needs a NIC, and reports the failure', async () => {
    await patch('backupschedule', 'nightly', { drill: { timeoutSeconds: 3 } });
    const { code, stdout } = await tryMuster(cluster(), ['backup', 'drill', 'nightly']);
    assert.equal(code, 1);
    assert.match(stdout, /^default\/web failed in \d+ s: restored, but not ready after 3 s: /m);
    const status = await readStatus();
    assert.deepEqual(
      ['Restorable', 'Ready'].map((type) => findCondition(status, type)?.status),
      ['False', 'True'],
    );
    const metrics = await cluster().kubectl(['get', '--raw', '/metrics']);
    assert.match(metrics, /^muster_backup_drill_failed\{schedule="nightly"\} 1$/m);
    assert.match(metrics, /^muster_backup_drill_duration_seconds\{schedule="nightly"\} [1-9]/m);
    assert.match((await tryMuster(cluster(), ['doctor'])).stdout, /FAIL +drill nightly .*default\/web/);
    await eventually('the Event', 30_000, async () => {
      assert.match(await cluster().kubectl(['get', 'events', '-A']), /Warning +DrillFailed/);
    });
    await assertRemoved();
  });

  it('does not back up the restored instance, and cleans up and repeats after a crash', async () => {
    await patch('instance', 'web', { backup: { drillCommand: ['true'] } });
    await patch('backupschedule', 'nightly', { drill: { timeoutSeconds: 120 } });
    await muster('backup', 'drill', 'nightly', '--no-wait');
    const restored = await waitForRestored();
    assert.equal(restored.status?.addresses, undefined);
    await muster('backup', 'run', 'nightly');
    assert.doesNotMatch(await muster('backup', 'items', place()), /muster-drill/);
    await cluster().kill(cluster().lab.member(1));
    await cluster().lab.start(cluster().lab.member(1));
    await waitUntilServing(cluster().lab.member(1));
    const { lastRun } = await eventually('the repeated drill', 120_000, async () => {
      const { drill = {} } = (await readStatus()) ?? {};
      assert.equal(drill.running, undefined);
      return drill;
    });
    assert.deepEqual(
      lastRun?.instances?.map(({ name, message }) => `${name}: ${message}`),
      [
        'web: restored, started, and passed backup.drillCommand',
        'db: restored, and ran for 5 s; it has no readiness probe',
      ],
    );
    await assertRemoved();
  });

  it('passes the restore drill of a VM', async function () {
    this.timeout(3 * bootMs);
    await muster('delete', '--force', 'db', 'web');
    await importMachineImage(cluster());
    await muster('launch', 'guest', 'vm', '--vm', '-c', 'limits.memory=256MiB');
    await muster('exec', 'vm', '--', 'touch', '/root/cached');
    await patch('instance', 'vm', { boot, backup: { drillCommand: ['test', '-e', '/root/cached'] } });
    await patch('backupschedule', 'nightly', { drill: { timeoutSeconds: bootMs / 1_000 } });
    await muster('backup', 'run', 'nightly');
    await muster('delete', '--force', 'vm');
    assert.match(
      await muster('backup', 'drill', 'nightly'),
      /^default\/vm passed in \d+ s: .* backup\.drillCommand$/m,
    );
  });
});

describe('long: backup drills in a cluster of three', function () {
  this.timeout(2 * clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'drills3', members: 3, prepare: applyImage });
  const muster = (...args: readonly string[]) => runMuster(cluster(), args);
  const listNamespaces = () => cluster().kubectl(['get', 'namespaces', '-o=name']);

  it('starts on its schedule, and is cleaned up by the leader if its member stays offline', async () => {
    const place = path.join(cluster().directory, 'backups');
    await mkdir(place);
    // The volume keeps the restored instance on n1.
    await muster('volume', 'create', 'local', 'data', '--target', 'n1');
    const devices = { data: { type: 'disk', disk: { path: '/data', volume: 'data' } } } as const;
    await cluster().apply(buildInstance('db', { devices, backup: { drillCommand: ['false'] } }));
    await waitUntilReady(cluster(), ['db']);
    await muster('backup', 'create', 'nightly', place, '--member', 'n3', '--encryption', 'none');
    await muster('backup', 'run', 'nightly');
    await muster('backup', 'set', 'nightly', '--drill', '* * * * *');
    await eventually('the restored instance runs', 120_000, async () => {
      assert.match(
        await cluster().kubectl(['get', 'instances', '-A']),
        /^muster-drill-\w+ +db +container +Running/m,
      );
    });
    await cluster().kill(cluster().lab.member(3));
    await eventually('the namespace is gone', 150_000, async () =>
      assert.doesNotMatch(await listNamespaces(), /muster-drill/),
    );
    assert.deepEqual(Object.keys(await readContainers(cluster().lab.member(1))), ['default_db']);
  });
});
