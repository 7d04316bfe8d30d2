import assert from 'node:assert/strict';
import type { Cluster } from '../../../../src/api/generated/cluster.ts';
import type { NetworkForward } from '../../../../src/api/generated/network-forward.ts';
import { findNameReferences } from '../../../../src/cli/instance/shared/find-name-references.ts';
import { buildNetwork, neverAborted } from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

describe('what refers to a renamed instance', () => {
  const forward: NetworkForward = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'NetworkForward',
    metadata: { name: 'www', namespace: 'default' },
    spec: { network: 'lan', listenAddress: '10.1.0.1', targets: [{ instance: 'web' }, { instance: 'db' }] },
  };

  it('lists forwards, and the grants that the new name lacks', async () => {
    const cluster: Cluster = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Cluster',
      metadata: { name: 'cluster' },
      spec: { hostAccess: [{ instances: ['default/web'], nesting: true }] },
    };
    const clusterApi = new MemoryClusterApi([
      forward,
      cluster,
      buildNetwork('lan', {
        spec: {
          type: 'bridge',
          grants: [{ instances: ['default/*'] }],
          unfilteredInstances: ['default/web'],
        },
      }),
    ]);
    const connection = { clusterApi, namespace: 'default', signal: neverAborted };
    assert.deepEqual(await findNameReferences(connection, 'web', 'shop'), [
      'spec.hostAccess of the Cluster names default/web and does not follow the rename; add default/shop there',
      'NetworkForward www will refer to shop',
      'spec.unfilteredInstances of Network lan names default/web and does not follow the rename; add default/shop there',
    ]);
    assert.deepEqual(await findNameReferences(connection, 'other', 'shop'), []);
  });
});
