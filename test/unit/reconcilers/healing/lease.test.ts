import assert from 'node:assert/strict';
import { decideLease, evaluateTakeover } from '../../../../src/reconcilers/healing/lease.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('reconcilers/healing/lease', () => {
  const held = { epoch: 2, heldBy: 'Guard' } as const;
  const revoked = { ...held, revocation: '5' };
  const leases = [
    ['offers one', undefined, 'Watched', { epoch: 2 }],
    [
      'does not take the word of an earlier member for this one’s',
      { ...held, epoch: 1 },
      'Watched',
      { epoch: 2 },
    ],
    ['keeps one while the member is waited for', held, 'Waiting', held],
    ['revokes one', held, 'Fencing', { ...held, revocation: '9' }],
    ['revokes one once', revoked, 'Fenced', revoked],
    ['keeps one revoked in quarantine', revoked, 'Quarantined', revoked],
    ['grants it again afterwards', revoked, 'Watched', held],
  ] as const;
  for (const [name, runLease, state, want] of leases) {
    it(name, () => {
      assert.deepEqual(
        decideLease(buildInstance('web', { resourceVersion: '9', status: { epoch: 2, runLease } }), state),
        want,
      );
    });
  }

  const takeovers = [
    ['Guard', 37, 'Guard', true, 'MayRun'],
    ['Guard', 38, 'Guard', false, 'Stopped'],
    ['Guard', 38, 'Watchdog', false, 'Unproven'],
    ['Watchdog', 77, 'Watchdog', false, 'MayRun'],
    ['Watchdog', 78, 'Watchdog', false, 'Stopped'],
    ['Watchdog', 78, 'Guard', false, 'Stopped'],
    ['Watchdog', 78, 'Nothing', false, 'Unproven'],
    [undefined, 999, 'Guard', false, 'Unproven'],
    [undefined, 38, 'Nothing', true, 'Stopped'],
  ] as const;
  for (const [heldBy, seconds, trusts, isOff, want] of takeovers) {
    it(`held by ${heldBy ?? 'nobody'}, after ${seconds} s, trusting ${trusts}${isOff ? ', host off' : ''}: ${want}`, () => {
      assert.equal(
        evaluateTakeover({ ...revoked, heldBy }, { revokedMs: seconds * 1_000, trusts, isOff }),
        want,
      );
    });
  }
});
