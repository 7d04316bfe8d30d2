import assert from 'node:assert/strict';
import type { BackupSchedule } from '../../../src/api/generated/backup-schedule.ts';
import { statusSummaryOf } from '../../../src/api/status-summary.ts';
import { backupHeaderFormats, type BackupHeader } from '../../../src/backup/backup-index.ts';
import { checkRetainedBackups } from '../../../src/backup/lock/check-retained.ts';
import { groupAgreeingLists, indexClaims } from '../../../src/backup/lock/compare-lists.ts';
import { buildStatusAfterRun, planSchedule, type FinishedRun } from '../../../src/backup/plan-schedule.ts';
import { evaluateBackups } from '../../../src/cli/doctor/evaluate-maintenance.ts';

const label: BackupHeader = {
  format: backupHeaderFormats.Incremental,
  id: 'b',
  clusterId: 'c',
  schedule: 's',
  startedAt: '2026-01-01T00:00:00Z',
  state: 'Complete',
  isEncrypted: false,
  repository: 'r.restic',
};
const index = 'b/index.json';
const snapshot = 'r.restic/snapshots/1';
const pack = 'r.restic/data/1';
const config = 'r.restic/config';
const paths = [index, snapshot, pack, config];
const lock = (path: string, versionId = 'a') => ({ path, versionId, sizeBytes: 1, untilMs: 7 });

describe('backup: the check of a retained, locked backup', () => {
  /** The last list has the version `a` of each file. In the bucket, an upper-case version is current. */
  function check(changes: Readonly<Record<string, string>>, currentRepository = 'r.restic'): string {
    const found = paths.flatMap((path) =>
      ((changes[path] ?? 'A').match(/./g) ?? []).map((version) => ({
        ...lock(path, version.toLowerCase()),
        isCurrent: version !== version.toLowerCase(),
        writtenMs: 0,
      })),
    );
    const state = { found, known: paths.map((path) => lock(path)), currentRepositories: [currentRepository] };
    const { backups, files, findings } = checkRetainedBackups([{ label, needs: [index, snapshot] }], state);
    assert(files.every(({ versionId }) => versionId === 'a'));
    return `${backups.length === 1 ? `${files.length} files` : 'lost'}${findings.length > 0 ? ', reported' : ''}`;
  }
  for (const [what, changes, expected] of [
    ['no change', {}, '4 files'],
    ['a prune', { [pack]: 'a' }, '3 files'],
    ['an overwritten pack', { [pack]: 'Ba' }, '4 files, reported'],
    ['a deleted configuration', { [config]: 'a' }, '4 files, reported'],
    ['a deleted index', { [index]: 'a' }, '4 files, reported'],
    ['a forgotten snapshot and a prune', { [snapshot]: 'a', [pack]: 'a' }, '4 files, reported'],
    ['a forgotten snapshot whose data has expired', { [snapshot]: 'a', [pack]: '' }, 'lost, reported'],
    ['an expired snapshot', { [snapshot]: '' }, 'lost, reported'],
    ['an index that was replaced after its lock', { [index]: 'B' }, 'lost, reported'],
  ] as const)
    it(`finds after ${what}: ${expected}`, () => assert.equal(check(changes), expected));

  it('reports a deleted pack of a repository that is no longer pruned', () =>
    assert.equal(check({ [pack]: 'a' }, 'new.restic'), '4 files, reported'));
});

describe('backup: two version lists with the same backup', () => {
  const genuine = { backups: [label], files: [lock(index), lock(pack)] };
  for (const [what, other, groups] of [
    ['a pruned repository', { files: [lock(index), lock('r.restic/data/2')] }, 1],
    ['another version of its index', { files: [lock(index, 'b'), lock(pack)] }, 2],
    ['a second line for its index', { files: [lock(index), lock(index, 'b')] }, 2],
    ['another version of a pack', { files: [lock(index), lock(pack, 'b')] }, 2],
    ['none of its files', { files: [] }, 2],
    ['another summary', { backups: [{ ...label, isEncrypted: true }] }, 2],
  ] as const)
    it(`${groups === 1 ? 'agree' : 'conflict'} if one has ${what}`, () => {
      const lists = [genuine, { ...genuine, ...other }].map(indexClaims);
      for (const ordered of [lists, lists.toReversed()])
        assert.equal(groupAgreeingLists(ordered, 'b').length, groups);
    });
});

describe("backup: tampering in a schedule's status", () => {
  const atDay = (day: number): number => Date.UTC(2026, 0, day);
  function run(schedule: BackupSchedule, day: number, own: Partial<FinishedRun> = {}): BackupSchedule {
    const outcome = { label, index: { store: { file: '', sizeBytes: 0 }, items: [], missing: [] }, ...own };
    return { ...schedule, status: buildStatusAfterRun(schedule, label, outcome, atDay(day)) };
  }
  const spec = { to: 'https://s3.example/b', lockDays: 3 };
  const schedule = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'BackupSchedule',
    metadata: { name: 's' },
    spec,
  } as const;
  const tampered = run(run(schedule, 1, { tampering: 'one' }), 2, { tampering: 'two' });

  it('is a problem for doctor and the page, also after a run without a sign', () => {
    const later = run(tampered, 4);
    const [finding] = evaluateBackups([later], atDay(4));
    assert.deepEqual(
      [finding?.state, finding?.message],
      ['bad', 'tampering, first seen at 2026-01-01T00:00:00Z: two'],
    );
    assert.deepEqual(statusSummaryOf(later), {
      tone: 'bad',
      word: 'Tampered',
      reason: finding?.message,
    });
  });

  it('ends with a check after the lock period, or with another destination', () => {
    assert.notEqual(run(tampered, 5, { lock: new Error('denied') }).status?.tampering, undefined);
    assert.equal(run(tampered, 5).status?.tampering, undefined);
    const status = {
      ...tampered.status,
      versionList: { to: 'https://s3.example/old', path: '', versionID: '' },
    };
    assert.equal(planSchedule({ ...schedule, status }, 'id', atDay(3)).tampering, undefined);
  });
});
