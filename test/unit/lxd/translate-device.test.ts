import assert from 'node:assert/strict';
import { translateDevice } from '../../../src/lxd/translate-device.ts';

describe('lxd/translate-device', () => {
  it('reads flags as LXD writes them', () => {
    assert.deepEqual(translateDevice({ type: 'disk', readonly: 'Yes', required: 'off' }, 'data'), {
      type: 'disk',
      disk: { readOnly: true, required: false },
    });
  });

  it('refuses a mistyped flag or number', () => {
    assert.throws(
      () => translateDevice({ type: 'disk', readonly: 'ture' }, 'data'),
      /data: readonly: "ture" is not true or false/,
    );
    assert.throws(
      () => translateDevice({ type: 'gpu', gid: 'video' }, 'card'),
      /card: gid: "video" is not an integer/,
    );
  });
});
