import assert from 'node:assert/strict';
import { describeError } from '../../../src/base/describe-error.ts';

describe('base/describeError', () => {
  it('tells the causes, and none twice', () => {
    const wrapped = new Error('refused', { cause: new Error('refused') });
    assert.equal(describeError(new Error('asking', { cause: wrapped })), 'asking: refused');
  });
});
