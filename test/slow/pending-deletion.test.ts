import assert from 'node:assert/strict';
import path from 'node:path';

import { findCondition } from '../../src/api/conditions.ts';
import { images, instances, profiles } from '../../src/api/generated/resources.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import {
  applyImage,
  applyInstances,
  buildInstance,
  waitForState,
  waitUntilReady,
} from '../support/workloads/instances.ts';

const used = ['image/busybox', 'profile/default', 'storagepool/local', 'network/musterbr0'];
const manifests = path.join(import.meta.dirname, '..', '..', 'manifests', 'default');

describe('cluster: an object that is deleted while an instance uses it', function () {
  this.timeout(clusterTimeoutMs);
  const open = useTestCluster({ name: 'pending', members: 1, prepare: applyImage });

  const patch = (target: string, change: object) =>
    open().kubectl(['patch', target, '--type=merge', '-p', JSON.stringify(change)]);
  const applyDefaults = () => open().kubectl(['apply', '-f', manifests]);
  const readDeletions = async () => {
    const found = [await open().get(profiles, 'default'), await open().get(images, 'busybox')];
    return found.map(({ metadata }) => metadata.deletionTimestamp !== undefined);
  };

  it('lets a terminating profile and image be recreated after their finalizers are removed, and not by an apply alone', async () => {
    await applyInstances(open(), ['web']);
    const before = await open().get(instances, 'web');
    const targets = ['profile/default', 'image/busybox'];
    await open().kubectl(['delete', '--wait=false', ...targets]);
    await applyDefaults();
    assert.deepEqual(await readDeletions(), [true, true]);
    for (const target of targets) await patch(target, { metadata: { finalizers: null } });
    await applyDefaults();
    await applyImage(open());
    assert.deepEqual(await readDeletions(), [false, false]);
    await applyInstances(open(), ['another']);
    await waitUntilReady(open(), ['web']);
    assert.equal((await open().get(instances, 'web')).status?.pid, before.status?.pid);
  });

  it('keeps serving the existing instance, also across a stop and start', async () => {
    await open().kubectl(['delete', '--wait=false', ...used]);
    for (const running of [false, true]) {
      await patch('instance/web', { spec: { running } });
      await waitForState(open(), 'web', running ? 'Running' : 'Stopped');
      await waitUntilReady(open(), ['web']);
    }
  });

  it('cannot be used by a new instance, which reports why', async () => {
    await open().apply(buildInstance('late'));
    await eventually('refusal', 15_000, async () => {
      const { status } = await open().get(instances, 'late');
      const { reason, message } = findCondition(status, 'Ready') ?? {};
      assert.deepEqual([reason, message], ['ProfileDeleting', 'profile "default" is being deleted']);
    });
  });

  it('is deleted with the last instance, and can be created again', async () => {
    await open().kubectl(['delete', 'instances', '--all', '--timeout=60s'], { timeoutMs: 70_000 });
    await open().kubectl(['delete', 'trashitems', '--all', '--timeout=60s'], { timeoutMs: 70_000 });
    await open().kubectl(['wait', '--for=delete', ...used, '--timeout=60s'], { timeoutMs: 70_000 });
    await applyDefaults();
    await applyImage(open());
    await applyInstances(open(), ['anew']);
  });
});
