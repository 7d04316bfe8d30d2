import assert from 'node:assert/strict';
import { buildInstance, buildVolume } from '../../../support/build-objects.ts';
import { buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';

describe('reconcilers/placement/capacity', () => {
  it('counts the capacity of a shared pool once for all members, and asks for none when a disk is in it', () => {
    const world = createPlacementWorld([buildHost('a'), buildHost('b')]);
    world.storagePools.put({
      ...(world.storagePools.get('local') ?? assert.fail()),
      spec: { driver: 'ceph' },
    });
    world.storageVolumes.put(buildVolume('data', {}, '60Gi'));
    const spec = {
      devices: { root: { type: 'disk', disk: { path: '/', pool: 'local', size: '50Gi' } } },
    } as const;
    assert.match(
      world.findPlace(buildInstance('new', { spec }), { reason: 'new', member: 'b' }).message,
      /does not have enough space/,
    );
    const made = buildInstance('made', { spec, status: { member: 'a', sharedPool: 'local' } });
    assert.equal(world.findPlace(made, { reason: 'healing' }).kind, 'found');
  });

  it('counts a volume that moves with its instance once', () => {
    const world = createPlacementWorld([buildHost('a'), buildHost('b')]);
    const devices = { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } as const;
    const web = buildInstance('web', { spec: { devices }, status: { member: 'a' } });
    world.instances.put(web);
    world.storageVolumes.put(buildVolume('data', { move: { instance: 'web', to: 'b' } }, '60Gi'));
    assert.equal(world.findPlace(web, { reason: 'move', member: 'b' }).kind, 'found');
    assert.match(world.findPlace(web, { reason: 'healing' }).message, /b does not have volume data/);
    world.storageVolumes.put(buildVolume('data', {}, '60Gi'));
    world.storageVolumes.put(buildVolume('other', { member: 'b' }, '50Gi'));
    assert.match(
      world.findPlace(web, { reason: 'evacuation' }).message,
      /b does not have enough space for volume data/,
    );
  });

  it('counts a disk in a shared pool once while its instance moves', () => {
    const world = createPlacementWorld([buildHost('a'), buildHost('b')]);
    world.storagePools.put({
      ...(world.storagePools.get('local') ?? assert.fail()),
      spec: { driver: 'ceph' },
    });
    const spec = {
      devices: { root: { type: 'disk', disk: { path: '/', pool: 'local', size: '50Gi' } } },
    } as const;
    const status = { member: 'a', sharedPool: 'local', move: { to: 'b', reason: 'Requested' } } as const;
    world.instances.put(buildInstance('moving', { spec, status }));
    assert.equal(world.findPlace(buildInstance('new', { spec }), { reason: 'new' }).kind, 'found');
  });

  it('counts the volumes of a move that is only planned', () => {
    const world = createPlacementWorld([buildHost('a'), buildHost('b')]);
    for (const name of ['one', 'two']) {
      const devices = { data: { type: 'disk', disk: { path: '/srv', volume: name } } } as const;
      world.instances.put(buildInstance(name, { spec: { devices }, status: { member: 'a' } }));
      world.storageVolumes.put(buildVolume(name, {}, '60Gi'));
    }
    const two = world.instances.get('default/two') ?? assert.fail();
    const planned = new Map([['default/one', 'b']]);
    assert.match(
      world.findPlace(two, { reason: 'rebalance', planned }).message,
      /does not have enough space for volume two/,
    );
    assert.equal(world.findPlace(two, { reason: 'rebalance' }).kind, 'found');
  });
});
