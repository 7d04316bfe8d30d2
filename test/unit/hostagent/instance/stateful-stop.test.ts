import assert from 'node:assert/strict';
import { isStopStateful } from '../../../../src/api/placement/evacuation.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('hostagent/instance: a VM with statefulStop', () => {
  it('is shut down for an overwrite, unless it is already stopped with its memory', () => {
    const claim = { action: 'Overwrite', holder: 'BackupRestore r', uid: 'r', keepsStopped: true } as const;
    const keepsMemory = (running: boolean, status: object): boolean =>
      isStopStateful(buildInstance('vm', { spec: { running, statefulStop: true }, status }));
    assert.deepEqual(
      [keepsMemory(true, {}), keepsMemory(true, { claim }), keepsMemory(false, { claim })],
      [true, false, true],
    );
  });
});
