import assert from 'node:assert/strict';
import type { FileOperation } from '../../../src/hostagent/instance/driver.ts';
import { findAbsentMount } from '../../../src/subresources/find-absent-mount.ts';

describe('subresources/find-absent-mount', () => {
  const volume = { type: 'directory', id: 'd', path: '/srv/data', base: '/pool/d', source: '.' } as const;
  const cases: readonly (readonly [FileOperation, boolean])[] = [
    [{ action: 'get', path: '/srv/data' }, true],
    [{ action: 'get', path: '/etc/..//srv/data/x' }, true],
    [{ action: 'get', path: '/srv/database' }, false],
    [{ action: 'get', path: '/srv' }, false],
    [{ action: 'pack', path: '/srv' }, false],
    [{ action: 'pack', path: '/srv/data' }, true],
    [{ action: 'unpack', path: '/' }, true],
    [{ action: 'unpack', path: '/etc' }, false],
    [{ action: 'delete', path: '/srv', isRecursive: true }, true],
  ];
  it('finds a tmpfs', () => {
    const scratch = { type: 'tmpfs', id: 's', path: '/scratch', sizeBytes: 1 } as const;
    assert.equal(findAbsentMount([scratch], { action: 'get', path: '/scratch/x' }), '/scratch');
  });
  for (const [work, isMissed] of cases) {
    it(`looks for an unmounted volume, and finds ${isMissed ? 'it' : 'none'} for ${work.action} ${work.path}`, () => {
      assert.equal(findAbsentMount([volume], work), isMissed ? volume.path : undefined);
    });
  }
});
