import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../../src/api/meta.ts';
import type { ClusterConnection } from '../../../../src/cli/shared/cluster-connection.ts';
import { createWithVolumes } from '../../../../src/cli/instance/launch.ts';
import { buildInstance } from '../../../support/build-objects.ts';
import { answerWith } from '../../../support/controllers/answer-with.ts';

describe('cli/instance/create-with-volumes: a volume that is refused', () => {
  function launch(isMadeBeside: boolean) {
    const objects: KubernetesObject[] = [];
    const create = (_resource: object, one: KubernetesObject) => {
      if (one.kind === 'Instance') return Promise.resolve(one);
      if (isMadeBeside) objects.push(one);
      return Promise.reject(new Error('exceeded quota'));
    };
    const connection = { clusterApi: { ...answerWith(objects), create }, namespace: 'blue' };
    return createWithVolumes(
      connection as unknown as ClusterConnection, // all that it uses
      buildInstance('web'),
      'default',
      ['data:/data'],
    );
  }

  it('uses a volume that a concurrent launch has created', async () => {
    assert.equal((await launch(true)).metadata.name, 'web');
  });

  it('fails the launch if the volume cannot be created for another reason', () =>
    assert.rejects(launch(false), /exceeded quota/));
});
