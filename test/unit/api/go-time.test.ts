import assert from 'node:assert/strict';
import { goZeroTime, toGoTime } from '../../../src/api/formats/go-time.ts';

describe('api/formats/go-time', () => {
  const cases = [
    [undefined, goZeroTime],
    ['2030-01-02T03:04:05.5+02:00', '2030-01-02T03:04:05.5+02:00'],
    ['2030-01-02t03:04:05z', '2030-01-02T03:04:05.000Z'],
    ['2030-01-02 03:04:05Z', '2030-01-02T03:04:05.000Z'],
    ['2030-02-30T00:00:00Z', '2030-03-02T00:00:00.000Z'],
    ['2030-06-30T23:59:60Z', goZeroTime],
    ['9999-12-31t23:59:59-23:59', goZeroTime],
    ['never', goZeroTime],
  ] as const;
  for (const [given, want] of cases)
    it(`shows ${given} as ${want}`, () => assert.equal(toGoTime(given), want));
});
