import assert from 'node:assert/strict';

import { toUnpooledBuffer } from '../../../src/base/to-unpooled-buffer.ts';

describe('base/to-unpooled-buffer', () => {
  it('copies a buffer that is a view into a larger allocation', () => {
    const block = Buffer.from('before, what is kept, after');
    const view = block.subarray(8, 20);
    const own = toUnpooledBuffer(view);
    assert.equal(own.toString(), 'what is kept');
    assert.equal(own.buffer.byteLength, 12);
    block.fill('x');
    assert.equal(own.toString(), 'what is kept');
  });

  it('does not copy a buffer that owns its memory', () => {
    const bytes = new Uint8Array([1, 2, 3]);
    assert.equal(toUnpooledBuffer(bytes).buffer, bytes.buffer);
  });
});
