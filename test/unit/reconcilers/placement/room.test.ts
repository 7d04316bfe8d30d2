import assert from 'node:assert/strict';
import { buildInstance, buildVolume } from '../../../support/build-objects.ts';
import { buildHost, createPlacementWorld } from '../../../support/placement-world.ts';

describe('reconcilers/placement/room', () => {
  it('counts a volume that goes along, once', () => {
    const world = createPlacementWorld([buildHost('a'), buildHost('b')]);
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } as const;
    const web = buildInstance('web', { spec: { devices }, status: { member: 'a' } });
    world.instances.put(web);
    world.storageVolumes.put(buildVolume('data', { move: { instance: 'web', to: 'b' } }, '60Gi'));
    assert.equal(world.findPlace(web, { reason: 'move', member: 'b' }).kind, 'found');
    assert.match(world.findPlace(web, { reason: 'healing' }).message, /b does not have volume data/);
    world.storageVolumes.put(buildVolume('data', {}, '60Gi'));
    world.storageVolumes.put(buildVolume('other', { member: 'b' }, '50Gi'));
    assert.match(world.findPlace(web, { reason: 'evacuation' }).message, /b has no room for volume data/);
  });
});
