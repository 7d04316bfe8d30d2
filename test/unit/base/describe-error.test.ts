import assert from 'node:assert/strict';
import { describeError } from '../../../src/base/describe-error.ts';

describe('base/describe-error', () => {
  it('lists the causes without duplicates', () => {
    const wrapped = new Error('refused', { cause: new Error('refused') });
    assert.equal(describeError(new Error('asking', { cause: wrapped })), 'asking: refused');
  });

  it('lists the errors of an AggregateError, and never ends with an empty cause', () => {
    const cause = new AggregateError([new Error('a', { cause: 'deep' }), new Error('b'), new Error('b')]);
    assert.equal(describeError(new Error('connecting', { cause })), 'connecting: a: deep; b');
    assert.equal(describeError(Object.assign(new Error(''), { code: 'EPIPE' })), 'EPIPE');
    assert.equal(describeError(new Error('x', { cause: new AggregateError([]) })), 'x: AggregateError');
  });

  it('ends at an error that is its own cause', () => {
    const error = new Error('again');
    error.cause = error;
    assert.equal(describeError(error), 'again');
  });
});
