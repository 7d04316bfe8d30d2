import assert from 'node:assert/strict';
import {
  buildCapture,
  capturePurposes,
  temporaryLabel,
  type CaptureName,
} from '../../../src/api/capture/build-capture.ts';
import { resourceQuotas } from '../../../src/api/builtin.ts';
import { instances, restrictions, snapshots } from '../../../src/api/generated/resources.ts';
import { controllersGroup, mastersGroup } from '../../../src/api/names.ts';
import { operationUserExtraKey } from '../../../src/api/operation.ts';
import { maxTemporarySnapshotsPerDisk } from '../../../src/apiserver/admission/temporary-snapshot.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { buildInstance, neverAborted } from '../../support/build-objects.ts';

describe("Muster's own snapshots and standby copies, under a tenant's limits", () => {
  const namespace = 'default';
  const apis: Record<string, ClusterApiConnection> = {};
  let server: TestApiServer;

  before(async () => {
    server = await startTestApiServer();
    const user = { name: 'user', groups: [mastersGroup] };
    for (const [role, sender] of Object.entries({
      user,
      operation: { ...user, extra: { [operationUserExtraKey]: ['true'] } },
      controller: { name: 'controller', groups: [controllersGroup, mastersGroup] },
    }))
      apis[role] = createClusterApi({
        server: server.url,
        ...server.adminTls,
        connectInside: () => server.server.connectInside(sender),
      });
    const hard = { 'count/snapshots.muster.dev': '1', 'muster.dev/object-bytes': '1Mi' };
    await apis.user.create(
      resourceQuotas,
      { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { namespace, name: 'team' }, spec: { hard } },
      neverAborted,
    );
  });
  after(async () => {
    for (const api of Object.values(apis)) await api.close();
    await server.close();
  });

  const take = (role: string, purpose: CaptureName['purpose'], disk: string, id = 'one') =>
    apis[role].create(
      snapshots,
      buildCapture(
        { purpose, id, namespace, owner: 'x', nowMs: Date.now() },
        { kind: 'Instance', name: disk },
      ),
      neverAborted,
    );
  const own = (Object.keys(capturePurposes) as CaptureName['purpose'][]).filter(
    (purpose) => purpose !== 'schedule',
  );

  it('take no place that the tenant needs, and are taken when the quota is full', async () => {
    for (const purpose of own) await take('controller', purpose, 'before');
    await take('controller', 'schedule', 'before');
    for (const purpose of own) await take('controller', purpose, 'after');
    await assert.rejects(
      take('controller', 'schedule', 'after'),
      /exceeded quota.*used: count\/snapshots.muster.dev=1,/,
    );
  });

  it('cannot be imitated by a user', async () => {
    await assert.rejects(take('user', 'copy', 'imitated'), /exceeded quota/);
    const patch = { metadata: { labels: { [temporaryLabel]: 'true' } } };
    const { metadata } = await apis.user.mergePatch(
      snapshots,
      { namespace, name: 'before.auto-one' },
      patch,
      {},
      neverAborted,
    );
    assert.equal(metadata.labels?.[temporaryLabel], undefined);
  });

  it('count as soon as a user would keep one', async () => {
    for (const [name, patch] of [
      ['after.copy-one', { spec: { expiresAt: null } }],
      ['after.copy-one', { metadata: { labels: { [temporaryLabel]: null } } }],
      ['after.copy-one', { metadata: { finalizers: ['example.org/ever'] } }],
      ['after.rollout-one', { metadata: { labels: { 'muster.dev/rollout-of': null } } }],
    ] as const)
      await assert.rejects(
        apis.user.mergePatch(snapshots, { namespace, name }, patch, {}, neverAborted),
        /exceeded quota/,
      );
  });

  it('are limited for each existing disk when users can request them', async () => {
    await assert.rejects(take('operation', 'export', 'busy'), /exceeded quota/);
    await apis.user.create(instances, buildInstance('busy'), neverAborted);
    for (let count = 0; count < maxTemporarySnapshotsPerDisk; count += 1)
      await take('operation', 'export', 'busy', `n${count}`);
    await assert.rejects(take('operation', 'export', 'busy'), /exceeded quota/);
  });

  it('can be limited or forbidden by a Restriction, which allows them by default', async () => {
    const metadata = { namespace, name: 'default' };
    const restrict = (spec: object) =>
      apis.user.mergePatch(restrictions, metadata, { spec }, {}, neverAborted);
    const create = (name: string, everySeconds: number) =>
      apis.user.create(instances, buildInstance(name, { spec: { standby: { everySeconds } } }), neverAborted);
    await apis.user.create(
      restrictions,
      { apiVersion: restrictions.apiVersion, kind: 'Restriction', metadata, spec: {} },
      neverAborted,
    );
    await create('a', 10);
    await restrict({ standbyEverySeconds: 600 });
    await assert.rejects(
      create('b', 599),
      /spec.standby.everySeconds \(standbyEverySeconds requires at least 600\)/,
    );
    await create('b', 600);
    await restrict({ standby: false });
    await assert.rejects(create('c', 600), /spec.standby \(requires standby: true\)/);
  });
});
