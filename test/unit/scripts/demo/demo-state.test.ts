import assert from 'node:assert/strict';
import path from 'node:path';

import { readDemoObjects } from '../../../../scripts/demo/demo-objects.ts';
import {
  findUnprepared,
  findUnready,
  isComplete,
  type DemoState,
  type DemoTargets,
} from '../../../../scripts/demo/demo-state.ts';
import { createStallDetector } from '../../../../scripts/demo/stall-detector.ts';
import {
  buildCondition,
  buildImage,
  buildInstance,
  buildMember,
  buildNetwork,
  buildPool,
  buildProfile,
  neverAborted,
} from '../../../support/build-objects.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const refused = {
  conditions: [
    buildCondition('Ready', { status: 'False', reason: 'SubnetTaken', message: 'it is another’s' }),
    buildCondition('Stalled'),
  ],
};
const running = { conditions: [buildCondition('Ready')], state: 'Running' as const, pid: process.pid };
const created = { members: [{ name: 'n1', state: 'Created' as const }] };

describe('scripts/demo', () => {
  it('knows the objects of the demo by their manifests', async () => {
    const directory = path.join(import.meta.dirname, '../../../../manifests/demo');
    const { images, instances } = await readDemoObjects(directory);
    assert.deepEqual([images, instances.toSorted()], [['busybox'], ['hello', 'web-1', 'web-2', 'web-3']]);
  });

  it('waits for the pool and the network of the default profile, and for no other', async () => {
    const devices = {
      root: { type: 'disk' as const, disk: { path: '/' as const, pool: 'local' } },
      eth0: { type: 'nic' as const, nic: { network: 'lan' } },
    };
    const own = [buildNetwork('twin', { status: refused }), buildPool('broken', { status: refused })];
    const find = (...objects: ConstructorParameters<typeof MemoryClusterApi>[0] & object) =>
      findUnprepared(new MemoryClusterApi([...own, ...objects]), 1, neverAborted);
    const profile = buildProfile('default', { spec: { devices } });
    const pool = buildPool('local', { status: created });
    assert.deepEqual(await find(profile, pool, buildNetwork('lan', { status: created })), []);
    assert.deepEqual(await find(profile, pool, buildNetwork('lan', { status: refused })), [
      { about: 'network lan', message: 'it is another’s', isStalled: true },
    ]);
    assert.deepEqual(await find(pool), [
      { about: 'profile default', message: 'is not there', isStalled: true },
    ]);
  });

  it('is complete whatever the user’s own images and instances are like', () => {
    const wanted: DemoTargets = {
      members: 1,
      voters: 1,
      replicas: 1,
      objects: { images: ['busybox'], instances: ['hello'] },
    };
    const hello = buildInstance('hello', { status: running });
    const state: DemoState = {
      members: [buildMember('n1', { status: { state: 'Online', databaseRole: 'voter' } })],
      images: [
        buildImage('busybox', { status: { members: [{ name: 'n1', state: 'Ready' }] } }),
        buildImage('mine', { status: refused }),
      ],
      instances: [hello, buildInstance('hello', { namespace: 'team-a', status: refused })],
    };
    assert.deepEqual([findUnready(state, wanted), isComplete(state, wanted)], [[], true]);
    const status = { state: 'Evacuated', databaseRole: 'voter' } as const;
    const members = [
      buildMember('n1', {
        spec: { evacuated: true },
        status: { ...status, conditions: [buildCondition('Online')] },
      }),
    ];
    assert(isComplete({ ...state, members }, wanted));
    const broken = { ...state, instances: [buildInstance('hello', { status: refused })] };
    const reason = { about: 'instance hello', message: 'it is another’s', isStalled: true };
    assert.deepEqual([findUnready(broken, wanted), isComplete(broken, wanted)], [[reason], false]);
  });

  it('gives up on what has been stalled for half a minute without a break', () => {
    const findHopeless = createStallDetector();
    const stalled = { about: 'network lan', message: '', isStalled: true };
    const slow = { about: 'image busybox', message: '', isStalled: false };
    assert.deepEqual(findHopeless([stalled, slow], 0), []);
    assert.deepEqual(findHopeless([slow], 20_000), []);
    assert.deepEqual(findHopeless([stalled, slow], 25_000), []);
    assert.deepEqual(findHopeless([stalled, slow], 54_999), []);
    assert.deepEqual(findHopeless([stalled, slow], 55_000), [stalled]);
  });
});
