import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import { configMaps, type ConfigMap } from '../../../src/api/builtin.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import {
  type ApplyTarget,
  type ManifestPolicy,
  applyManifest,
} from '../../../src/manifests/apply-manifest.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';

const signal = new AbortController().signal;

function target(
  data: object,
  { policy = 'enforce', isKnown = false }: { policy?: ManifestPolicy; isKnown?: boolean } = {},
): ApplyTarget {
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a', namespace: 'default' },
    data,
  };
  return { resource: configMaps, object, origin: 'here/a.yaml', policy, isKnown };
}

/** Holds one object, and refuses what `owned` names until force comes. */
class OneObjectApi implements Pick<ClusterApi, 'apply' | 'get'> {
  stored: ConfigMap | undefined;
  owned: readonly string[] = [];
  applies = 0;

  get<T extends KubernetesObject>(): Promise<T | undefined> {
    return Promise.resolve(this.stored as T | undefined);
  }

  apply: ClusterApi['apply'] = (_resource, object, { isForced }) => {
    this.applies += 1;
    const applied = object as unknown as ConfigMap;
    const causes = this.owned
      .filter((field) => field.slice('.data.'.length) in (applied.data ?? {}))
      .map((field) => ({ reason: 'FieldManagerConflict', message: 'conflict with "ann"', field }));
    if (causes.length > 0 && !isForced) return Promise.reject(apiError('Conflict', 'conflict', { causes }));
    const revision = Number(this.stored?.metadata.resourceVersion ?? 0) + 1;
    this.stored = { ...applied, metadata: { ...applied.metadata, resourceVersion: `${revision}` } };
    return Promise.resolve(this.stored as never);
  };
}

const apply: (...args: Parameters<typeof applyManifest>) => Promise<string> = async (...args) =>
  (await applyManifest(...args)).outcome;

describe('manifests/apply-manifest', () => {
  it('applies what the file says, and no field that the server owns', async () => {
    const clusterApi = new OneObjectApi();
    const stray = target({ x: '1' });
    Object.assign(stray.object, { status: { a: 1 } });
    Object.assign(stray.object.metadata, { uid: 'u', resourceVersion: '7' });
    assert.equal(await apply(clusterApi, stray, signal), 'created');
    assert.deepEqual(clusterApi.stored, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      data: { x: '1' },
      metadata: {
        name: 'a',
        namespace: 'default',
        resourceVersion: '1',
        annotations: { 'muster.dev/manifest': 'here/a.yaml' },
      },
    });
  });

  it('force-applies fields that a user has changed', async () => {
    const clusterApi = new OneObjectApi();
    clusterApi.owned = ['.data.x'];
    await apply(clusterApi, target({ x: '1' }), signal);
    assert.deepEqual(clusterApi.stored?.data, { x: '1' });
  });

  it('applies a seed manifest once, and again only if its text changes', async () => {
    const clusterApi = new OneObjectApi();
    await apply(clusterApi, target({ x: '1' }, { policy: 'seed' }), signal);
    const again = await apply(clusterApi, target({ x: '1' }, { policy: 'seed' }), signal);
    const other = await apply(clusterApi, target({ x: '2' }, { policy: 'seed' }), signal);
    assert.deepEqual([again, other, clusterApi.applies], ['unchanged', 'changed', 2]);
  });

  it("keeps a user's changes to the fields of a seed manifest", async () => {
    const clusterApi = new OneObjectApi();
    await apply(clusterApi, target({ x: '1', 'a.b': '1' }, { policy: 'seed' }), signal);
    clusterApi.owned = ['.data.a.b'];
    await apply(clusterApi, target({ x: '2', 'a.b': '2' }, { policy: 'seed' }), signal);
    assert.deepEqual(clusterApi.stored?.data, { x: '2' });
  });

  it('does not apply a seed manifest again to an object that another source has taken over', async () => {
    const clusterApi = new OneObjectApi();
    const seed = target({ x: '1' }, { policy: 'seed' });
    await apply(clusterApi, seed, signal);
    const { metadata } = clusterApi.stored ?? assert.fail();
    const origin = { 'muster.dev/manifest': 'git:blue:site/a.yaml' };
    // The first was taken over, and the second was created by the other source.
    for (const annotations of [{ ...metadata.annotations, ...origin }, origin]) {
      clusterApi.stored = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { ...metadata, annotations } };
      assert.equal(await apply(clusterApi, seed, signal), 'unchanged');
    }
    assert.equal(clusterApi.applies, 1);
  });

  it('does not recreate an object of a seed manifest that a user has deleted', async () => {
    const clusterApi = new OneObjectApi();
    const seed = target({ x: '1' }, { policy: 'seed', isKnown: true });
    assert.equal(await apply(clusterApi, seed, signal), 'deleted-by-user');
    const metadata = { name: 'a', namespace: 'default', deletionTimestamp: '2026-01-01T00:00:00Z' };
    clusterApi.stored = { apiVersion: 'v1', kind: 'ConfigMap', metadata };
    assert.equal(await apply(clusterApi, seed, signal), 'deleted-by-user', 'while it is still moving out');
    assert.equal(clusterApi.applies, 0);
  });
});
