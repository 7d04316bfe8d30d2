import assert from 'node:assert/strict';
import { findRecheckDelayMs } from '../../../../src/reconcilers/transfer/pace.ts';

describe('reconcilers/transfer/pace', () => {
  const passAt = '2027-01-01T00:00:00Z';
  const cases = [
    ['looks soon at what has just begun', { phase: 'Copying', passAt }, 2, 500],
    ['looks less often as it lasts', { phase: 'Copying', passAt }, 60, 3_000],
    ['still looks after hours', { phase: 'Snapshots', passAt }, 7_200, 10_000],
    ['hurries while a move stops its instance', { phase: 'Stopping', passAt }, 7_200, 500],
    ['hurries while it is stopped', { phase: 'Copying', passAt, final: true }, 7_200, 500],
    ['looks soon before anything travels', { phase: 'Preparing' }, 7_200, 500],
  ] as const;
  for (const [what, status, seconds, want] of cases) {
    it(what, () => assert.equal(findRecheckDelayMs(status, Date.parse(passAt) + seconds * 1_000), want));
  }
});
