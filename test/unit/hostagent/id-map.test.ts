import assert from 'node:assert/strict';
import {
  chooseIdRange,
  chooseLargeIdRange,
  idCountFromOwnerGid,
  ownerGidOfIdRange,
  idMapFromOwner,
} from '../../../src/hostagent/exec/id-map.ts';

const each = 65_536;
const all = { base: 1_000_000, count: 4 * each };

describe('hostagent/exec/id-map', () => {
  it('gives each volume its own ID range, and never the first range', () => {
    const taken = new Set<number>();
    for (const volume of ['a', 'b', 'c']) taken.add(chooseIdRange(all, volume, taken).base);
    assert.deepEqual(
      [...taken].toSorted((a, b) => a - b),
      [1, 2, 3].map((part) => all.base + part * each),
    );
  });

  it("shares an ID range if all are taken, or if the host's range is small", () => {
    const taken = new Set([1, 2, 3].map((part) => all.base + part * each));
    assert(taken.has(chooseIdRange(all, 'd', taken).base));
    const small = { base: 100_000, count: each };
    assert.deepEqual(chooseIdRange(small, 'a', new Set()), small);
  });

  it("gives a large ID map consecutive free ranges in the upper half of the host's IDs, or refuses", () => {
    const range = { base: all.base, count: 10 * each };
    const taken = new Set([range.base + 8 * each]);
    const own = chooseLargeIdRange(range, 2 * each + 1, taken);
    assert.deepEqual(own, { base: range.base + 5 * each, count: 3 * each });
    assert.deepEqual(
      idMapFromOwner(range, own.base, idCountFromOwnerGid(own.base, ownerGidOfIdRange(own))),
      own,
    );
    assert.throws(() => chooseLargeIdRange(range, 4 * each, taken), /no 262144 consecutive IDs are free/);
  });

  it("recovers a volume's ID range from the owner of its directory", () => {
    const own = chooseIdRange(all, 'a', new Set());
    for (const owner of [own.base, own.base + 5]) assert.deepEqual(idMapFromOwner(all, owner), own);
    for (const owner of [all.base, 0, all.base + 4 * each]) {
      assert.deepEqual(idMapFromOwner(all, owner), all);
    }
  });

  it("reserves the upper half of the host's IDs for large ID maps while the lower half has free ranges", () => {
    const range = { base: all.base, count: 1_000_000_000 };
    const taken = new Set<number>();
    for (let index = 0; index < 500; index++) taken.add(chooseIdRange(range, `v${index}`, taken).base);
    assert.equal(taken.size, 500);
    assert(Math.max(...taken) < range.base + range.count / 2);
    assert.equal(chooseLargeIdRange(range, 256 * each, taken).count, 256 * each);
  });
});
