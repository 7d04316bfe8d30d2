import assert from 'node:assert/strict';
import { instances, snapshots } from '../../../src/api/generated/resources.ts';
import { buildInstance, buildMember } from '../../support/build-objects.ts';
import { startSimulator } from '../../support/controllers/simulator.ts';

describe('controllers/snapshot', () => {
  it('has a snapshot wait for its instance, and follow it to another member', async () => {
    await using simulator = await startSimulator(['a', 'b'].map((name) => buildMember(name)));
    const { api, informers } = simulator;
    const locate = async (): Promise<string | undefined> => {
      await simulator.advance(2_000);
      return informers.snapshots.get('default/early')?.status?.member;
    };
    await api.create(snapshots, {
      apiVersion: snapshots.apiVersion,
      kind: snapshots.kind,
      metadata: { namespace: 'default', name: 'early' },
      spec: { of: { kind: 'Instance', name: 'web' } },
    });
    assert.equal(await locate(), undefined);
    const web = buildInstance('web', { spec: { placement: { member: 'a' } } });
    await simulator.create([web]);
    assert.equal(await locate(), 'a');
    await api.mergePatch(instances, web.metadata, { status: { member: 'b' } }, {});
    assert.equal(await locate(), 'b');
  });
});
