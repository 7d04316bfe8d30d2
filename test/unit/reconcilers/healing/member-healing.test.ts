import assert from 'node:assert/strict';
import { healingSettings } from '../../../../src/api/defaults.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import { fencedAnnotation } from '../../../../src/api/names.ts';
import {
  evaluateMemberHealing,
  type MemberHealingStatus,
  type MemberFacts,
} from '../../../../src/reconcilers/healing/member-healing.ts';
import { buildCondition, buildMember } from '../../../support/build-objects.ts';

describe('reconcilers/healing/member-healing', () => {
  const offline = buildCondition('Online', { status: 'False' });
  const away = (status: Member['status'] = {}, word = '') =>
    buildMember('a', {
      annotations: { [fencedAnnotation]: word },
      status: { conditions: [offline], ...status },
    });
  const back = (status: Member['status']) => buildMember('a', { status });
  const was = (state: MemberHealingStatus['state'], reconciled = false) => ({
    healing: { state, message: '', reconciled },
  });
  const planned = { shutDownAt: '2026-01-01T00:00:00Z' };
  const healthy = ['x', 'y', 'z'].map((name) => buildMember(name));
  const settings = { ...healingSettings(undefined), thresholdMs: 60_000 };
  const usual = {
    settings,
    silentMs: 60_000,
    hasHealables: true,
    areLeasesOver: false,
    fencingMsOf: () => 0,
    listOthers: () => healthy,
  };
  const busy = { listOthers: () => [...healthy, away(was('Fencing'))] };

  const cases: readonly (readonly [string, Member, Partial<MemberFacts>, RegExp])[] = [
    ['is off by default', away(), { settings: healingSettings(undefined) }, /^: $/],
    ['watches one that is online', back({}), {}, /^Watched/],
    ['waits for the threshold', away(), { silentMs: 59_999 }, /^Waiting.*60 s/],
    ['begins at the threshold', away(), {}, /^Fencing/],
    ['fences nobody for nothing', away(), { hasHealables: false }, /^Waiting.*no healable/],
    ['takes a planned shutdown for no failure', away(planned), {}, /^Waiting.*on purpose/],
    ['takes the word of a person', away(planned, offline.lastTransitionTime), { silentMs: 0 }, /^Fencing/],
    ['takes no word about an earlier outage', away(planned, '2025-01-01T00:00:00Z'), {}, /^Waiting/],
    ['fences one member at a time', away(), busy, /^Waiting.*maxMembers/],
    [
      'fences as many as are allowed',
      away(),
      { ...busy, settings: { ...settings, maxMembers: 2 } },
      /^Fencing/,
    ],
    [
      'holds back when most are silent',
      away(),
      { listOthers: () => [back({}), away()] },
      /^Waiting.*most members/,
    ],
    ['goes on under a new leader', away(was('Fencing')), { silentMs: 0 }, /^Fencing/],
    ['says when the leases have ended', away(was('Fencing')), { areLeasesOver: true }, /^Fenced/],
    ['needs no quarantine after a mere wait', back(was('Waiting')), {}, /^Watched/],
    ['quarantines one that returns', back(was('Fenced')), {}, /^Quarantined/],
    [
      'keeps the quarantine over another outage',
      away(was('Quarantined')),
      { hasHealables: false },
      /^Quarantined/,
    ],
    ['ends it on the word of the host', back(was('Quarantined', true)), {}, /^Watched/],
  ];
  for (const [name, member, facts, want] of cases) {
    it(name, () => {
      const { state = '', message = '' } = evaluateMemberHealing(member, { ...usual, ...facts }) ?? {};
      assert.match(`${state}: ${message}`, want);
    });
  }

  it("adds the watchdog's timeout to the maximum failover time", () => {
    const both = [undefined, '/dev/watchdog'].map((watchdog) => buildMember('a', { spec: { watchdog } }));
    assert.deepEqual(
      both.map((member) => evaluateMemberHealing(member, usual)?.boundSeconds),
      [118, 158],
    );
  });

  it('raises a healing threshold to the offline threshold', () => {
    const cluster = {
      apiVersion: '',
      kind: '',
      metadata: { name: '' },
      spec: { healingThresholdSeconds: 1 },
    };
    assert.equal(healingSettings(cluster).thresholdMs, 20_000);
  });
});
