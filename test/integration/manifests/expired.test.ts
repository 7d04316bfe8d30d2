import assert from 'node:assert/strict';

import { findCondition, isTrue, type ObjectWithConditions } from '../../../src/api/conditions.ts';
import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { images, instances, snapshots, storagePools } from '../../../src/api/generated/resources.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { isProblem } from '../../../src/api/status-summary.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { eventually } from '../../support/eventually.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';

const { signal } = new AbortController();
const past = '2020-01-01T00:00:00Z';
const at = (name: string) => ({ name, namespace: 'default' });

describe('daemon: declared objects that have expired', function () {
  this.timeout(60_000);
  let cluster: DaemonCluster;
  let api: ClusterApi;

  const apply = (resource: Resource<ObjectWithConditions>, name: string, spec: object) => {
    const object = {
      apiVersion: resource.apiVersion,
      kind: resource.kind,
      metadata: resource.plural === storagePools.plural ? { name } : at(name),
      spec,
    };
    return api.apply(resource, object, { fieldManager: 'argocd-controller', isForced: true }, signal);
  };
  const waitForReason = (resource: Resource<ObjectWithConditions>, name: string, reason?: string) =>
    eventually(`${resource.kind} ${name}`, 30_000, async () => {
      const seen = (await api.get(resource, at(name), signal)) ?? assert.fail();
      if (reason === undefined) assert(isTrue(seen.status, 'Ready'), JSON.stringify(seen.status));
      else assert.equal(findCondition(seen.status, 'Ready')?.reason, reason);
      return seen;
    });
  const muster = (line: string) =>
    tryMuster(
      { kubectlEnv: { ...process.env, KUBECONFIG: `${cluster.dataDir('n1')}/admin.kubeconfig` } },
      line.split(' '),
    );
  // An isolated host downloads nothing, and stores a placeholder.
  const source = { url: 'https://127.0.0.1:1/a.tar' };

  before(async () => {
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    await cluster.start('n1', [], 'isolated');
    api = cluster.api('n1');
    // An expired Image is still downloaded for an instance that refers to it.
    await eventually('the kinds', 30_000, () => apply(images, 'used', { source, expiresAt: past }));
    await waitForReason(images, 'used', 'CreatedExpired');
    await apply(storagePools, 'local', { driver: 'dir' });
    const devices = { root: { type: 'disk', disk: { pool: 'local', path: '/' } } };
    await apply(instances, 'web', { image: 'used', profiles: [], devices });
    await waitForReason(instances, 'web');
  });
  after(() => cluster[Symbol.asyncDispose]());

  for (const [resource, spec] of [
    [snapshots, { of: { kind: 'Instance', name: 'web' } }],
    [images, { source }],
  ] as const) {
    it(`deletes an expired ${resource.kind} once, keeps it empty afterwards, and fills it for a later expiry`, async () => {
      await apply(resource, 'old', spec);
      await waitForReason(resource, 'old');
      await apply(resource, 'old', { ...spec, expiresAt: past });
      await eventually('the deletion', 30_000, async () =>
        assert.equal(await api.get<ObjectWithConditions>(resource, at('old'), signal), undefined),
      );
      const { metadata } = await apply(resource, 'old', { ...spec, expiresAt: past });
      await waitForReason(resource, 'old', 'CreatedExpired');
      assert.doesNotMatch((await muster('doctor')).stdout, /default\/old/);
      if (resource === snapshots) assert.notEqual((await muster('restore web old')).code, 0);
      const kept = await waitForReason(resource, 'old', 'CreatedExpired');
      assert.deepEqual([kept.metadata.uid, isProblem(kept, Date.now() + 3_600_000)], [metadata.uid, false]);
      // This is all that Argo CD's health check reads.
      assert.deepEqual(
        kept.status?.conditions?.filter(({ type }) => ['Reconciling', 'Stalled'].includes(type)),
        [],
      );
      assert.deepEqual(Object.keys(kept.status).toSorted(), ['conditions', 'observedGeneration']);

      await apply(resource, 'old', { ...spec, expiresAt: formatTimestamp(Date.now() + 3_600_000) });
      assert.equal((await waitForReason(resource, 'old')).metadata.uid, metadata.uid);
    });
  }
});
