import assert from 'node:assert/strict';
import { acmeSettings } from '../../../../src/api/cluster/acme.ts';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import {
  planAcme,
  reportFailure,
  type AcmeStatus,
  type AcmePlanInputs,
} from '../../../../src/reconcilers/cluster/acme-plan.ts';

const minuteMs = 60_000;
const dayMs = 86_400_000;
const directoryURL = 'https://ca.example/dir';
const settings = { ...acmeSettings(undefined), domains: ['a.example'], agreeToTerms: true, directoryURL };
const held = { domains: ['a.example'], directoryURL, validFromMs: 0, expiresMs: 90 * dayMs };
const world: AcmePlanInputs = { settings, digest: 'one', held: undefined, status: undefined, nowMs: 0 };
const waiting: AcmeStatus = { attempts: 4, settings: 'one', nextAttemptAt: formatTimestamp(dayMs) };

describe('reconcilers/cluster/acme-plan', () => {
  const cases: readonly (Partial<AcmePlanInputs> & { readonly name: string; readonly want: string })[] = [
    { name: 'does nothing without domains', settings: { ...settings, domains: [] }, want: 'off' },
    {
      name: 'asks nobody before the terms are agreed to',
      settings: { ...settings, agreeToTerms: false },
      want: 'rest TermsNotAgreed',
    },
    { name: 'orders the first one', want: 'order Ordering 1' },
    { name: 'rests for two thirds of its life', held, nowMs: 60 * dayMs - 1, want: 'rest Issued' },
    { name: 'renews then, and is as good as before meanwhile', held, nowMs: 60 * dayMs, want: 'order 1' },
    {
      name: 'orders anew for other names',
      held: { ...held, domains: ['b.example'] },
      want: 'order Ordering 1',
    },
    {
      name: 'orders anew from another authority',
      held: { ...held, directoryURL: 'https://old' },
      want: 'order Ordering 1',
    },
    {
      name: 'does not for other settings, and forgets the attempts',
      held,
      digest: 'two',
      status: waiting,
      want: 'rest Issued',
    },
    { name: 'keeps the pause of an earlier leader', status: waiting, want: 'rest 4' },
    { name: 'goes on counting after it', status: waiting, nowMs: dayMs, want: 'order 5' },
    { name: 'tries changed settings at once', status: waiting, digest: 'two', want: 'order Ordering 1' },
    {
      name: 'but not where the authority has asked for the pause',
      status: { ...waiting, limitedBy: directoryURL },
      digest: 'two',
      want: 'rest 4',
    },
    {
      name: 'unless another one is asked',
      status: { ...waiting, limitedBy: 'https://old' },
      digest: 'two',
      want: 'order Ordering 1',
    },
  ];
  for (const { name, want, ...given } of cases) {
    it(name, () => {
      const plan = planAcme({ ...world, ...given });
      const said = plan.kind === 'off' ? [] : [plan.conditionText?.reason, plan.status.attempts];
      assert.equal([plan.kind, ...said].filter(Boolean).join(' '), want);
    });
  }

  it('attempts a failing order five times in the first hour, and then at least four times a day', () => {
    const minutes: number[] = [];
    for (let at = world; minutes.length < 10;) {
      const plan = planAcme(at);
      assert(plan.kind === 'order');
      minutes.push(at.nowMs / minuteMs);
      const { status } = reportFailure(plan.status, { problem: 'no' }, directoryURL, at.nowMs);
      at = { ...at, status, nowMs: Date.parse(status.nextAttemptAt ?? '') };
    }
    assert.deepEqual(minutes, [0, 3, 9, 21, 45, 93, 189, 381, 741, 1101]);
  });

  for (const [askedDays, wantDays] of [
    [0, 1],
    [2, 2],
    [9_999, 7],
  ] as const) {
    it(`waits ${wantDays} days if its own backoff is one day and the CA asks for ${askedDays} days`, () => {
      const failure = { problem: 'too many', retryAfterMs: askedDays * dayMs };
      const { status, conditionText } = reportFailure(
        { ...waiting, expiresAt: 'soon' },
        failure,
        directoryURL,
        0,
      );
      assert.deepEqual(
        [status.nextAttemptAt, status.limitedBy, conditionText.reason],
        [formatTimestamp(wantDays * dayMs), directoryURL, 'RateLimited'],
      );
    });
  }
});
