import assert from 'node:assert/strict';
import fc from 'fast-check';
import { findManagedFieldsRange } from '../../../../src/apiserver/registry/find-managed-fields-range.ts';

describe('apiserver/registry/find-managed-fields-range', () => {
  it('extracts managedFields from the metadata, regardless of their position and the surrounding JSON', () => {
    const lure = fc.constantFrom('"managedFields":[', '\\', '],"', '}', 'ü');
    const value = fc.oneof(fc.jsonValue(), lure, fc.record({ managedFields: fc.array(lure) }));
    const members = fc
      .tuple(value, value, value)
      .chain(([labels, managedFields, last]) =>
        fc.shuffledSubarray(Object.entries({ labels, managedFields, last })),
      );
    fc.assert(
      fc.property(members, fc.nat(3), (others, nameAt) => {
        const metadata = Object.fromEntries(others.toSpliced(nameAt, 0, ['name', 'a']));
        const { managedFields: _owners, ...bare } = metadata;
        const bytes = Buffer.from(JSON.stringify({ metadata, managedFields: [1] }));
        const [from, to] = findManagedFieldsRange(bytes, '{"metadata":{'.length);
        const cut = Buffer.concat([bytes.subarray(0, from), bytes.subarray(to)]).toString();
        assert.equal(cut, JSON.stringify({ metadata: bare, managedFields: [1] }));
      }),
      { numRuns: 300 },
    );
  });
});
