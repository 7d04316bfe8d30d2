import assert from 'node:assert/strict';
import { listUpgradeBlockers } from '../../../../src/api/cluster/upgrade-blockers.ts';
import type { BackupScheduleSpec } from '../../../../src/api/generated/backup-schedule.ts';
import type { Cluster, ClusterUpgradeHold } from '../../../../src/api/generated/cluster.ts';
import { musterApiVersion } from '../../../../src/api/meta.ts';
import {
  featureLevelStep,
  type FeatureLevelDeps,
} from '../../../../src/reconcilers/cluster/feature-level.ts';
import type { Draft } from '../../../../src/reconcilers/draft.ts';
import { buildCondition, buildMember, runStep } from '../../../support/build-objects.ts';

interface Case {
  readonly before?: number;
  /** For n1, n2 and so on: the newest level or "?", and "offline", "hostless", "returned" or "recent" (just upgraded). */
  readonly members: string;
  readonly hold?: ClusterUpgradeHold;
  /** The time since the upgrade. */
  readonly hours?: number;
  readonly deps?: Partial<FeatureLevelDeps>;
}

const upgradedAt = '2026-01-01T00:00:00Z';

async function reconcile({ before, members, hold, hours = 1, deps }: Case) {
  const nowMs = Date.parse(upgradedAt) + hours * 3_600_000;
  const built = members.split(', ').map((text, index) => {
    const [level, state] = text.split(' ');
    const timeOf = (word: string) => (state === word ? new Date(nowMs).toISOString() : upgradedAt);
    const status = state === 'offline' || state === 'hostless' ? 'False' : 'True';
    return buildMember(`n${index + 1}`, {
      status: {
        id: state === 'hostless' ? undefined : `${index}`,
        conditions: [buildCondition('Online', { status, lastTransitionTime: timeOf('returned') })],
        featureLevels:
          level === '?' ? undefined : { newest: Number(level), oldest: 1, since: timeOf('recent') },
      },
    });
  });
  const cluster: Draft<Cluster> = {
    apiVersion: musterApiVersion,
    kind: 'Cluster',
    metadata: { name: 'cluster' },
    spec: { upgradeHold: hold },
    status: { featureLevel: before },
  };
  const leaderLevel = built[0]?.status.featureLevels?.newest ?? 6;
  const defaults = {
    listMembers: () => built,
    listUpgradeBlockers: () => [],
    nowMs: () => nowMs,
    leaderLevel,
    leadingSinceMs: 0,
    announce: () => undefined,
    isHeard: () => true,
  };
  await runStep(featureLevelStep, cluster, { ...defaults, ...deps });
  return cluster.status;
}

const held = { before: 5, members: '6, 6' };
const expired = { ...held, hours: 168 };
const finish = (level: number, ...withoutMembers: string[]) => ({ finish: { level, withoutMembers } });
const withSchedule = (choice: Partial<BackupScheduleSpec>) => ({
  listUpgradeBlockers: () =>
    listUpgradeBlockers({
      backupSchedules: [
        {
          apiVersion: musterApiVersion,
          kind: 'BackupSchedule',
          metadata: { name: 'nightly' },
          spec: { to: '/backups', ...choice },
        },
      ],
    }),
});

const table: readonly (readonly [string, Case, number | undefined])[] = [
  ['starts a new cluster at the newest level', { members: '6' }, 6],
  ['sets no level before a member has reported', { members: '?' }, undefined],
  [
    'rises to the base level at once, which blocks older members',
    { before: 1, members: '7, 1, 4 offline' },
    5,
  ],
  ['stops at the base level if a release was skipped', { before: 3, members: '6, 6' }, 5],
  ['never falls', { before: 7, members: '6, 7' }, 7],
  ['stays while one member is older', { ...expired, members: '6, 5, 6' }, 5],
  ['waits for a member that has not reported', { ...expired, members: '6, ?' }, 5],
  [
    'does not wait for a member that a restore left without a host',
    { ...expired, members: '6, 5 hostless' },
    6,
  ],
  ['holds level 5 for a week', { ...held, hours: 167 }, 5],
  ['rises after a week', expired, 6],
  ['counts the week from the last member', { ...expired, members: '6, 6 recent' }, 5],
  ['outlasts the week while a member is offline', { ...expired, members: '6, 6 offline' }, 5],
  [
    'outlasts the week while a member is silent',
    { ...expired, deps: { isHeard: (name) => name === 'n1' } },
    5,
  ],
  ['gives a returning member time to report a downgrade', { ...expired, members: '6, 6 returned' }, 5],
  ['does not rise above a leader that was just downgraded', { ...expired, deps: { leaderLevel: 5 } }, 5],
  ['does not hold with a period of zero', { ...held, hold: { hours: 0 } }, 6],
  [
    'waits for an offline member with a period of zero',
    { ...held, members: '6, 5 offline', hold: { hours: 0 } },
    5,
  ],
  ['holds without a limit', { ...held, hold: { hours: -1 }, hours: 1e6 }, 5],
  ['finishes on request', { ...held, hold: finish(6) }, 6],
  ['holds the next upgrade in spite of that request', { before: 6, members: '7, 7', hold: finish(6) }, 6],
  ['rises from level 6 after a week', { before: 6, members: '7, 7', hours: 168 }, 7],
  ['keeps holding level 5 through a second upgrade', { before: 5, members: '7, 7', hours: 167 }, 5],
  ['finishes two upgrades at once', { before: 5, members: '7, 7', hold: finish(7) }, 7],
  ['finishes only the first of two upgrades', { before: 5, members: '7, 7', hold: finish(6) }, 6],
  ['does not finish without an offline member', { ...held, members: '6, 6 offline', hold: finish(6) }, 5],
  ['finishes without a named member', { ...held, members: '6, 5 offline', hold: finish(6, 'n2') }, 6],
  ['outlasts the week while a schedule has no key', { ...expired, deps: withSchedule({}) }, 5],
  ['does not finish while a schedule has no key', { ...held, hold: finish(6), deps: withSchedule({}) }, 5],
  [
    'holds for such a schedule with a period of zero',
    { ...held, hold: { hours: 0 }, deps: withSchedule({}) },
    5,
  ],
  ['rises once the schedule has a key', { ...expired, deps: withSchedule({ keySecretName: 'key' }) }, 6],
  ['rises once the schedule declines a key', { ...expired, deps: withSchedule({ encryption: 'None' }) }, 6],
  ['waits for a named member that is online again', { ...held, members: '6, 5', hold: finish(6, 'n2') }, 5],
];

describe('reconcilers/cluster/feature-level', () => {
  for (const [name, given, want] of table)
    it(name, async () => assert.equal((await reconcile(given)).featureLevel, want));

  it('names the schedule that holds the level, and the command that ends that', async () => {
    const { blockers, message } = (await reconcile({ ...expired, deps: withSchedule({}) })).upgradeHold ?? {};
    assert.match(
      blockers?.join() ?? '',
      /^backup schedule nightly has no key .*backup set nightly --key-file/,
    );
    assert.equal(message, `the feature level is held at 5 at least as long as ${blockers?.join()}`);
  });

  it('reports when the post-upgrade hold ends, and what is blocked until then', async () => {
    assert.partialDeepStrictEqual((await reconcile(held)).upgradeHold, {
      level: 6,
      until: '2026-01-08T00:00:00Z',
    });
    assert.partialDeepStrictEqual((await reconcile({ before: 5, members: '6, 5' })).upgradeHold, {
      message: 'the feature level is held at 5 until these members report the new release: n2',
      waiting: ['witnesses'],
    });
    assert.partialDeepStrictEqual(
      (await reconcile({ ...held, members: '6, 6 offline', hold: finish(6) })).upgradeHold,
      {
        until: undefined,
        message:
          'the feature level is held at 5 only until every member is online with the new release, as spec.upgradeHold requests; waiting for n2',
      },
    );
    assert.equal((await reconcile(expired)).upgradeHold, undefined);
  });
});
