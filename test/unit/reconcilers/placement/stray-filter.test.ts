import assert from 'node:assert/strict';
import type { InstanceStatus } from '../../../../src/api/generated/instance.ts';
import type { PlacementRequest } from '../../../../src/reconcilers/placement/place.ts';
import { buildImage, buildInstance } from '../../../support/build-objects.ts';
import { buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';

/** The instance is on a, and b has a stray. Returns the target, or the reason why there is none. */
function decide(desired: PlacementRequest, status: InstanceStatus = {}, name = 'web'): string {
  const stray = { id: 'x', namespace: 'default', name, state: 'Disk', reason: 'PlacedElsewhere' } as const;
  const world = createPlacementWorld([
    buildHost('a'),
    buildHost('b', { status: { strays: [stray] } }),
    buildHost('c'),
  ]);
  world.images.put(buildImage('busybox'));
  world.instances.put(buildInstance('other', { status: { member: 'c' } }));
  const instance = buildInstance('web', { status: { member: 'a', ...status } });
  world.instances.put(instance);
  const place = world.findPlace(instance, desired);
  return place.kind === 'found' ? place.member : place.message;
}

describe('reconcilers/placement/place: strays', () => {
  const toB = { reason: 'move', member: 'b' } as const;
  const failed = { reason: 'Requested', result: 'Failed', endedAt: '2026-01-01T00:00:00Z' } as const;

  it('does not evacuate an instance to a member that has an orphaned copy of it', () => {
    assert.equal(decide({ reason: 'evacuation' }), 'c');
    assert.equal(decide({ reason: 'evacuation' }, {}, 'db'), 'b');
  });

  it('evacuates to the member with the standby copy, although it has more instances', () => {
    const copy = { at: '2026-01-01T00:00:00Z', serial: 1, pool: 'local' };
    assert.equal(decide({ reason: 'evacuation' }, { standby: { member: 'c', copy } }, 'db'), 'c');
    assert.equal(decide({ reason: 'evacuation' }, { standby: { member: 'c' } }, 'db'), 'b');
  });

  it('refuses a move to a member that has an orphaned instance of the same name, and reports why', () => {
    assert.match(decide(toB), /^member b has a stray instance with this name; see "muster stray list"$/);
    assert.match(decide(toB, { lastMove: { ...failed, from: 'a', to: 'b' } }), /has a stray/);
  });

  it('lets an instance that has not started since its move return to the copy that it left', () => {
    assert.equal(decide(toB, { lastMove: { ...failed, from: 'b', to: 'a' } }), 'b');
  });
});
