import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Ajv } from 'ajv';
import { createValueValidator } from '../../../../src/apiserver/schema/value-validator.ts';

describe('apiserver/schema/value-validator', () => {
  afterEach(() => mock.restoreAll());

  it('does not compile the schema of schemas anew for each schema', () => {
    const inside = Ajv.prototype as unknown as { _compileMetaSchema(): void }; // the work that is counted is private
    const compiled = mock.method(inside, '_compileMetaSchema');
    for (const minimum of [7_001, 7_002, 7_003])
      assert.equal(createValueValidator({ type: 'integer', minimum })(7_000).length, 1);
    assert(compiled.mock.callCount() <= 1, `it was compiled ${compiled.mock.callCount()} times`);
  });

  it('makes no validator of what is no schema', () => {
    assert.throws(() => createValueValidator({ type: 'string', minLength: -1 })(''), /schema is invalid/);
  });
});
