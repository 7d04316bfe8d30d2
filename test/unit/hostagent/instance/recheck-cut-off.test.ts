import assert from 'node:assert/strict';

import { networkRestartRecheckMs } from '../../../../src/hostagent/instance/status/serving.ts';

function recheck(reasons: Record<string, string>) {
  const common = { status: 'True', message: '', lastTransitionTime: '2027-01-01T00:00:00Z' } as const;
  return networkRestartRecheckMs({
    conditions: Object.entries(reasons).map(([type, reason]) => ({ ...common, type, reason })),
  });
}

describe('hostagent/instance/recheck-cut-off', () => {
  it('rechecks a disconnected instance that became Stalled just before its restart was due', () => {
    assert.equal(recheck({ Serving: 'CutOff', Prepared: 'Prepared', Stalled: 'AddressChanged' }), 10_000);
  });

  it('stops once the restart is reported, or the instance serves', () => {
    assert.equal(recheck({ Serving: 'CutOff', Prepared: 'RestartNeeded' }), undefined);
    assert.equal(recheck({ Serving: 'Serving', Prepared: 'Prepared' }), undefined);
  });
});
