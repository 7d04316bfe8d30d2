import assert from 'node:assert/strict';
import { isApiError } from '../../../../src/api/api-error.ts';
import { applyJsonPatch } from '../../../../src/apiserver/patch/json-patch.ts';

describe('copy operations in a JSON patch', () => {
  it('cannot grow a value exponentially', () => {
    const doubling = Array.from({ length: 40 }, (_, step) => ({
      op: 'copy',
      from: '/spec',
      path: `/spec/copy${step}`,
    }));
    const isTooLarge = (error: unknown): boolean => isApiError(error, 'RequestEntityTooLarge');
    assert.throws(() => applyJsonPatch({ spec: { text: 'x'.repeat(100) } }, doubling), isTooLarge);
  });

  it('are accepted in large numbers if the values are small', () => {
    const patch = Array.from({ length: 1000 }, (_, step) => ({ op: 'copy', from: '/a', path: `/b${step}` }));
    assert.equal(Object.keys(applyJsonPatch({ a: { b: 'c' } }, patch) as object).length, 1001);
  });
});
