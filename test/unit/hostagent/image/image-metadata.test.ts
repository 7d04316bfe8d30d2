import assert from 'node:assert/strict';
import { parseImageMetadata } from '../../../../src/hostagent/image/image-metadata.ts';

const parse = (fields: object) => parseImageMetadata(JSON.stringify({ architecture: 'x86_64', ...fields }));

describe('hostagent/image/image-metadata', () => {
  it('omits an invalid date', () => {
    for (const created of [1e300, 253_402_300_800, -1, Number.NaN]) {
      assert.deepEqual(parse({ creation_date: created }), { architecture: 'x86_64', properties: {} });
    }
    assert.equal(parse({ creation_date: 253_402_300_799 }).createdAt, '9999-12-31T23:59:59Z');
  });

  it('omits properties whose names would make the status too large', () => {
    const properties = { os: 'busybox', ['x'.repeat(100_000)]: 'y' };
    assert.deepEqual(parse({ properties }).properties, { os: 'busybox' });
  });

  it('refuses a malformed architecture', () => {
    assert.throws(() => parse({ architecture: 'x'.repeat(100_000) }), /no architecture/);
  });
});
