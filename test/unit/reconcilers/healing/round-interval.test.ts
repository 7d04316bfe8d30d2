import assert from 'node:assert/strict';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import { findRoundIntervalSeconds } from '../../../../src/reconcilers/healing/round-interval.ts';

const uids = Array.from({ length: 300 }, (_none, index) => `uid-${index}`);
const firstSecond = 1_800_000_000;

function findInterval(uid: string, everySeconds: number, second: number): number {
  return findRoundIntervalSeconds({ name: 'web', uid }, everySeconds, {
    at: formatTimestamp(1_000 * second),
  });
}

function findThirdStart(uid: string, everySeconds: number): number {
  const second = firstSecond + findInterval(uid, everySeconds, firstSecond);
  return second + findInterval(uid, everySeconds, second);
}

describe('reconcilers/healing/round-interval', () => {
  for (const everySeconds of [10, 11, 60, 3_600]) {
    it(`waits at most ${everySeconds} s, and at least half as long`, () => {
      for (const uid of uids) {
        const interval = findInterval(uid, everySeconds, firstSecond);
        assert(interval <= everySeconds && interval >= everySeconds / 2, `${uid}: ${interval}`);
      }
    });

    it(`keeps an interval of ${everySeconds} s from the third round on`, () => {
      for (const uid of uids)
        assert.equal(findInterval(uid, everySeconds, findThirdStart(uid, everySeconds)), everySeconds);
    });
  }

  it('spreads instances that began in the same second over the interval', () => {
    const slots = Map.groupBy(uids, (uid) => findThirdStart(uid, 60) % 60);
    assert(slots.size > 55 && slots.values().every(({ length }) => length < 15));
  });

  it('returns to its second after a late round', () => {
    assert.equal(findInterval('a', 60, findThirdStart('a', 60) + 7), 53);
  });
});
