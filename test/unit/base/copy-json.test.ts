import assert from 'node:assert/strict';
import { copyJson } from '../../../src/base/copy-json.ts';

describe('base/copy-json', () => {
  it('shares nothing with the original, and copies special keys such as __proto__', () => {
    const text = '{"list":[{"a":1}],"nothing":null,"__proto__":{"b":2}}';
    const original = JSON.parse(text) as { list: object[] };
    const copy = copyJson(original);
    assert.equal(JSON.stringify(copy), text);
    assert.notEqual(copy.list[0], original.list[0]);
  });
});
