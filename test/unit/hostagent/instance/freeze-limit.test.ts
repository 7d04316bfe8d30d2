import assert from 'node:assert/strict';
import { findDefaultFreezeLimitMs } from '../../../../src/hostagent/instance/backend/freeze-limit.ts';
import { buildInstance, buildVolume } from '../../../support/build-objects.ts';

describe('hostagent/instance/backend/freeze-limit', () => {
  for (const [what, copied, minutes] of [
    ['a container', buildInstance('a'), 0.5],
    ['a volume of files', buildVolume('a'), 0.5],
    ['a machine', buildInstance('a', { spec: { type: 'virtual-machine' } }), 120],
    ['a block volume', { ...buildVolume('a'), spec: { pool: 'local', contentType: 'block' } }, 120],
  ] as const) {
    it(`limits the freeze for a copy of ${what} to ${minutes} minutes`, () => {
      assert.equal(findDefaultFreezeLimitMs(copied), minutes * 60_000);
    });
  }
});
