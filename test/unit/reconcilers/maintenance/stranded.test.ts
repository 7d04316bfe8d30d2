import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { StorageVolumeStatus } from '../../../../src/api/generated/storage-volume.ts';
import { planMember } from '../../../../src/reconcilers/maintenance/plan-member.ts';
import { buildCondition, buildInstance, buildMember, buildVolume } from '../../../support/build-objects.ts';
import {
  buildMaintenanceDeps,
  describeEntries,
  nowhere,
} from '../../../support/controllers/maintenance-world.ts';

const user = buildInstance('db', { uid: '1' });
const stays = 'done Stay (it cannot start, because volume data stays on a:';

function plan(instance: Instance, status: StorageVolumeStatus = {}, deps = {}): string {
  const built = buildMember('a');
  const member = { ...built, spec: { ...built.spec, evacuated: true } };
  const volume = { ...buildVolume('data'), status: { member: 'a', ...status } };
  const listStranded = () => [{ volume, user: instance }];
  return describeEntries(planMember(member, buildMaintenanceDeps([member], [], { listStranded, ...deps })));
}

describe('reconcilers/maintenance/stranded', () => {
  it('moves a volume to a member where its instance fits, and keeps an already chosen target', () => {
    assert.equal(plan(user), 'underWay Move b (moving volume data to b)');
    assert.equal(plan(user, { move: { to: 'c' } }), 'underWay Move c (moving volume data to c)');
  });

  it('waits for a replica that is about to be created', () => {
    assert.match(plan({ ...user, metadata: { name: 'db' } }), /^waiting Move/);
  });

  it('ends the evacuation without a volume that cannot or must not move', () => {
    const refused = buildCondition('Placed', { status: 'False', reason: 'CannotMove', message: 'full' });
    assert.equal(plan(user, {}, nowhere), `${stays} no room)`);
    assert.equal(
      plan({ ...user, spec: { placement: { member: 'a' } } }),
      `${stays} its spec names a member)`,
    );
    assert.equal(plan({ ...user, spec: { evacuation: 'stop' } }), `${stays} its evacuation mode is stop)`);
    assert.match(plan(user, { conditions: [refused] }), /^done Stay b .*: full/);
  });
});
