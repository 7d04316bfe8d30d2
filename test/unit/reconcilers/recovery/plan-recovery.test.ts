import assert from 'node:assert/strict';
import { formatTimestamp } from '../../../../src/api/formats/timestamp.ts';
import { indexBackups } from '../../../../src/reconcilers/recovery/choose-backup.ts';
import { planRecovery } from '../../../../src/reconcilers/recovery/plan-recovery.ts';
import { withRoutineCheck } from '../../../../src/reconcilers/recovery/standby-check.ts';
import {
  buildCondition,
  buildInstance,
  buildMember,
  buildPool,
  buildVolume,
} from '../../../support/build-objects.ts';
import { buildRecoveryFacts } from '../../../support/controllers/recovery-facts.ts';

const nowMs = Date.parse('2030-01-10T00:00:00Z');
const ago = (minutes: number) => formatTimestamp(nowMs - minutes * 60_000);
const data = buildVolume('data');
const withOffline = (offline: string) => ({
  getMember: (name: string) =>
    buildMember(
      name,
      name === offline ? { status: { conditions: [buildCondition('Online', { status: 'False' })] } } : {},
    ),
});

describe('reconcilers/recovery: a standby copy', () => {
  const unavailable = buildPool('local', { status: { members: [{ name: 'b', state: 'Unavailable' }] } });
  for (const [title, copy, facts, lost, want] of [
    ['counts if its member has seen it recently', {}, {}, ['a'], 'Fresh True'],
    ['does not count if it was not seen', { seenAt: ago(16) }, {}, ['a'], 'Unconfirmed Unknown'],
    ['counts by its own time if it is new', { at: ago(1), seenAt: undefined }, {}, ['a'], 'Fresh True'],
    [
      'needs no check while a member cannot answer one',
      { seenAt: undefined },
      { checksStandbys: false },
      ['a'],
      'Fresh True',
    ],
    ['does not count on a member that is offline', {}, withOffline('b'), ['a'], 'Unconfirmed Unknown'],
    [
      'does not count on a member that was removed',
      {},
      { getMember: () => undefined },
      ['a'],
      'Unconfirmed Unknown',
    ],
    [
      'does not count in a pool that is unavailable',
      {},
      { getPool: () => unavailable },
      ['a'],
      'Unconfirmed Unknown',
    ],
    ['does not count if its member fails too', {}, {}, ['a', 'b'], 'Unconfirmed Unknown'],
    ['does not count without a volume', {}, { localVolumes: [data] }, ['a'], 'Incomplete False'],
    [
      'counts with that volume',
      { volumes: [{ name: 'data', uid: 'uid-data', pool: 'local' }] },
      { localVolumes: [data] },
      ['a'],
      'Fresh True',
    ],
    [
      'does not count with a former volume of that name',
      { volumes: [{ name: 'data', uid: 'other', pool: 'local' }] },
      { localVolumes: [data] },
      ['a'],
      'Incomplete False',
    ],
  ] as const)
    it(title, () => {
      const instance = buildInstance('db', {
        spec: { standby: { everySeconds: 21_600 } },
        status: {
          member: 'a',
          standby: {
            member: 'b',
            pool: 'local',
            copy: { serial: 1, at: ago(120), seenAt: ago(14), ...copy },
          },
        },
      });
      const { standby, healable } = planRecovery(instance, buildRecoveryFacts({ nowMs, ...facts }), {
        lost: new Set(lost),
      });
      assert.equal(`${standby.reason} ${healable.status}`, want);
    });

  it('is checked before it stops counting, and once at a time', () => {
    const ask = (minutes: number, check?: string) =>
      withRoutineCheck({ member: 'b', pool: 'local', check, copy: { serial: 1, at: ago(minutes) } }, nowMs)
        .check;
    assert.deepEqual([ask(9), ask(11), ask(11, ago(1)), ask(-11)], [undefined, ago(0), ago(1), ago(0)]);
  });
});

describe('reconcilers/recovery: a backup', () => {
  const root = { kind: 'Instance', name: 'till', identity: 'first' };
  const volume = { kind: 'StorageVolume', name: 'data', identity: 'uid-data' };
  const seen = { seenAt: ago(60) };

  /** The instance was renamed after both backups. The older one is whole, and in a bucket. */
  function choose({ items = [root, volume], to = '/backups', member = 'b', destination = seen, facts = {} }) {
    const point = (name: string, minutes: number, held: readonly object[]) => ({
      metadata: { name, namespace: 'default' },
      spec: { schedule: name, takenAt: ago(minutes), items: held },
    });
    const backups = indexBackups(
      [point('older', 600, [root, volume]), point('newer', 5, items)],
      [
        { metadata: { name: 'older' }, spec: { to: 'https://s3.example.org/b', member: 'a' } },
        { metadata: { name: 'newer' }, spec: { to, member }, status: { destination } },
      ],
    );
    const annotations = { 'muster.dev/identity': 'shop/first' };
    const instance = buildInstance('shop', {
      annotations,
      creationTimestamp: ago(1),
      status: { member: 'a' },
    });
    const { backup } = planRecovery(instance, buildRecoveryFacts({ nowMs, volumes: [data], ...facts }), {
      backups,
    });
    return `${backup.id}${backup.problem === undefined ? '' : `, ${backup.problem}`}`;
  }

  for (const [title, differences, want] of [
    ['counts by identity', {}, /^newer$/],
    ['does not count without a volume', { items: [root] }, /^older, backup newer .* lacks volume data/],
    [
      'does not count if a volume could not be saved',
      { items: [root, { kind: 'StorageVolume', name: 'data', missing: true }] },
      /^older, .* lacks volume data/,
    ],
    [
      'does not count with a former volume of that name',
      { items: [root, { ...volume, identity: 'other' }] },
      /^older, /,
    ],
    [
      'does not count for a later instance of that name',
      { items: [{ kind: 'Instance', name: 'shop' }, volume] },
      /^older$/,
    ],
    [
      'does not count if a volume is torn',
      { items: [root, { ...volume, capture: { consistency: 'Torn' } }] },
      /^older, .* torn/,
    ],
    ['does not count on the host that fails', { member: 'a' }, /^older, .* on member a, which fails too/],
    ['counts on a file server', { member: 'a', destination: { ...seen, remote: true } }, /^newer$/],
    ['does not count on a host that is offline', { facts: withOffline('b') }, /^older, .* offline/],
    [
      'does not count if its destination cannot be listed',
      { destination: { problem: 'x' } },
      /^older, .* not seen/,
    ],
    [
      'does not count if it was not seen for a day',
      { destination: { seenAt: ago(1_441) } },
      /^older, .* not seen/,
    ],
  ] as const)
    it(title, () => assert.match(choose(differences), want));
});
