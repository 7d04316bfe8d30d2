import assert from 'node:assert/strict';
import { findPoolSizeProblem, withMemberSize } from '../../../src/api/storage/pool-size.ts';

const mib = 2 ** 20;

describe('api: the size of a pool', () => {
  const made = {
    name: 'n2',
    state: 'Created',
    source: '/pools/p.img',
    observedGeneration: 1,
    totalBytes: 280 * mib,
  };
  const cases = [
    { name: 'grows', size: '400MiB' },
    { name: 'has no unit', size: '400', want: /write 400MiB/ },
    { name: 'is tiny on a member that has not joined', size: '1MiB', member: 'n9', want: /at least 8MiB/ },
    { name: 'is too large', size: '9EiB', want: /more than/ },
    { name: 'shrinks on a member', size: '290MiB', want: /has 300.* on member n2, and cannot shrink/ },
    { name: 'shrinks on all members', size: '290MiB', member: null, want: /cannot shrink/ },
    { name: 'takes back a size that was not reached', size: '290MiB', part: { message: 'no space' } },
    { name: 'is below the capacity', size: '200MiB', part: { message: 'no space' }, want: /has 280/ },
    { name: 'is lowered before the pool exists', size: '200MiB', part: { state: 'Errored' } },
    { name: 'is overridden by the member', size: '200MiB', member: null, entry: { size: '300MiB' } },
    { name: 'is for a disk', size: '400MiB', entry: { source: '/dev/sdb' }, want: /only a loop file/ },
  ];
  for (const { name, size, member = 'n2', part, entry, want } of cases)
    it(`${want === undefined ? 'accepts' : 'refuses'} one that ${name}`, () => {
      const spec = { driver: 'btrfs', size: '300MiB', members: [{ name: 'n2', ...entry }] };
      const before = { metadata: { generation: 1 }, spec, status: { members: [{ ...made, ...part }] } };
      assert.match(
        findPoolSizeProblem(before, spec, { size, member: member ?? undefined }) ?? '',
        want ?? /^$/,
      );
    });

  it("removes a member's size, and its entry unless that still has a meaning", () => {
    const unset = (entry: object, more = {}) =>
      withMemberSize(
        { driver: 'lvm', ...more, members: [{ name: 'n2', size: '1GiB', ...entry }] },
        'n2',
        undefined,
      ).members;
    assert.equal(unset({}), undefined);
    assert.deepEqual(unset({ source: '/a.img' }), [{ name: 'n2', source: '/a.img' }]);
    assert.deepEqual(unset({}, { waitsForEntries: true }), [{ name: 'n2' }]);
  });
});
