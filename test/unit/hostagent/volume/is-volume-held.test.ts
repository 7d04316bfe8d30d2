import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { Move } from '../../../../src/api/placement/move.ts';
import {
  isVolumeLockedByMove,
  type HeldVolumeDeps,
} from '../../../../src/hostagent/volume/is-volume-locked-by-move.ts';
import { buildInstance, buildVolume } from '../../../support/build-objects.ts';

function buildMoving(differences: Partial<Move>, namespace = 'default'): Instance {
  const move: Move = { from: 'a', to: 'b', reason: 'Requested', live: true, sharedVolumes: ['data'] };
  const instance = buildInstance('vm', { status: { move: { ...move, ...differences } } });
  return { ...instance, metadata: { ...instance.metadata, namespace } };
}

describe('hostagent/volume/is-volume-locked-by-move: a shared volume of a VM that moves live', () => {
  // The volume's member, the cache that has the VM, and the VM.
  const cases = [
    ['is free while the move is prepared', 'a', 'placed', buildMoving({ phase: 'Copying' }), false],
    ['is held before the memory is sent', 'a', 'placed', buildMoving({ phase: 'Stopping' }), true],
    ['is held while the memory is sent', 'a', 'placed', buildMoving({ phase: 'Finishing' }), true],
    ['is held on the source after the handover', 'a', 'leaving', buildMoving({ phase: 'Starting' }), true],
    ['is free once it is on the target', 'b', 'placed', buildMoving({ phase: 'Starting' }), false],
    ['is free after a failure', 'a', 'placed', buildMoving({ phase: 'Failed' }), false],
    ['is not that of another namespace', 'a', 'placed', buildMoving({ phase: 'Finishing' }, 'other'), false],
  ] as const;
  for (const [name, member, cache, instance, want] of cases)
    it(name, () => {
      const deps = {
        volumes: { get: () => buildVolume('data', { member, rawDisk: true }) },
        placed: { list: () => [] },
        leaving: { list: () => [] },
        [cache]: { list: () => [instance] },
      } as unknown as HeldVolumeDeps; // all that is asked of them
      assert.equal(isVolumeLockedByMove(deps, 'default/data'), want);
    });
});
