import assert from 'node:assert/strict';
import { namespaces } from '../../../src/api/builtin.ts';
import { instances, profiles } from '../../../src/api/generated/resources.ts';
import { renameProfile } from '../../../src/operations/rename-profile.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';

describe('cli: renaming a profile', () => {
  it('keeps a profile that another client adds to an instance meanwhile', async () => {
    await using stack = new AsyncDisposableStack();
    const server = stack.adopt(await startTestApiServer(), (one) => one.close());
    const api = stack.adopt(createClusterApi({ server: server.url, ...server.adminTls }), (one) =>
      one.close(),
    );
    const apiVersion = instances.apiVersion;
    const namespace = 'blue';
    await api.create(
      namespaces,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
      signal,
    );
    const profile = await api.create(
      profiles,
      { apiVersion, kind: 'Profile', metadata: { namespace, name: 'team' }, spec: {} },
      signal,
    );
    const metadata = { namespace, name: 'web' };
    await api.create(
      instances,
      { apiVersion, kind: 'Instance', metadata, spec: { image: 'i', profiles: ['team'] } },
      signal,
    );

    const edits = [{ spec: { profiles: ['team', 'extra'] } }];
    const clusterApi: ClusterApi = {
      get: (...args) => api.get(...args),
      list: (...args) => api.list(...args),
      create: (...args) => api.create(...args),
      delete: (...args) => api.delete(...args),
      async mergePatch(...args) {
        for (const edit of edits.splice(0)) await api.mergePatch(instances, metadata, edit, {}, signal);
        return api.mergePatch(...args);
      },
    };
    await renameProfile({ clusterApi, namespace, signal }, profile, 'crew');
    assert.deepEqual((await api.get(instances, metadata, signal))?.spec.profiles, ['crew', 'extra']);
  });
});
