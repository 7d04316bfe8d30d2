import assert from 'node:assert/strict';

import { toLxdExpiry } from '../../../src/lxd/views/portable-values.ts';

describe('lxd/views/portable-values', () => {
  it('gives an expiry each unit once, with one space between the parts', () => {
    assert.equal(toLxdExpiry('1d  3H 02d '), '3d 3H');
  });

  it('returns an invalid expiry unchanged, however long it is', () => {
    for (const text of ['', 'soon', '1d or so', `${'1'.repeat(1_000_000)}!`])
      assert(toLxdExpiry(text) === text);
  });
});
