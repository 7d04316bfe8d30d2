import assert from 'node:assert/strict';
import { instances } from '../../../src/api/generated/resources.ts';
import { describeOtherNamespaces } from '../../../src/cli/instance/list.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer } from '../../support/apiserver/api-server.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const { signal } = new AbortController();

describe('cli: the note of "muster list" about other namespaces', function () {
  this.timeout(60_000);

  it('counts only the instances of other namespaces', async () => {
    const server = await startTestApiServer();
    const clusterApi = createClusterApi({ server: server.url, ...server.adminTls });
    try {
      const { apiVersion, kind } = instances;
      const metadata = { name: 'web', namespace: 'default' };
      await clusterApi.create(instances, { apiVersion, kind, metadata, spec: { image: 'busybox' } }, signal);
      assert.equal(
        await describeOtherNamespaces({ clusterApi, namespace: 'default', signal }, new FakeClock()),
        undefined,
      );
      assert.equal(
        await describeOtherNamespaces({ clusterApi, namespace: 'blue', signal }, new FakeClock()),
        'Other namespaces have 1 instance; "muster list -A" lists all namespaces.',
      );
    } finally {
      await clusterApi.close();
      await server.close();
    }
  });

  it('is left out for a user who may not list them', async () => {
    const clusterApi = { list: () => Promise.reject(new Error('instances is forbidden')) };
    assert.equal(
      await describeOtherNamespaces({ clusterApi, namespace: 'blue', signal }, new FakeClock()),
      undefined,
    );
  });
});
