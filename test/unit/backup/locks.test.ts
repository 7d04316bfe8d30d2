import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { explainInactiveSchedule, findObjectLockProblem } from '../../../src/api/cluster/backup.ts';
import type { BackupScheduleStatus } from '../../../src/api/generated/backup-schedule.ts';
import type { VersionedStore } from '../../../src/backup/backup-store.ts';
import { chooseVersionsToLock } from '../../../src/backup/lock/choose-versions.ts';
import { readListedBackups, readListedFiles } from '../../../src/backup/lock/version-list.ts';

const at = (day: number): string => `2026-01-0${day}T12:00:00Z`;

describe('backup: the S3 object versions to lock', () => {
  /** `versions` are in the bucket, and an upper-case one is current. The last list has the version `a`. */
  function choose(path: string, versions: readonly string[]): string {
    const found = versions.map((one) => ({
      path,
      versionId: one.toLowerCase(),
      isCurrent: /[A-Z]/.test(one),
      sizeBytes: 1,
      writtenMs: 0,
    }));
    return chooseVersionsToLock(found, [{ path, versionId: 'a', sizeBytes: 1, untilMs: 7 }], ['new.restic'])
      .map(({ versionId, untilMs }) => `${versionId} ${untilMs}`)
      .join();
  }
  for (const [title, path, versions, expected] of [
    ['keeps the known lock of an unchanged pack', 'new.restic/data/1', ['A'], 'a 7'],
    ['ignores that a pack was overwritten', 'new.restic/data/1', ['B', 'a'], 'a 7'],
    ['drops a pack that was pruned', 'new.restic/data/1', ['a'], ''],
    ['keeps a deleted pack of an earlier repository', 'old.restic/data/1', ['a'], 'a 7'],
    ['keeps a deleted file of a retained backup', 'id/index.json', ['a'], 'a 7'],
    ['locks the current version if the known one is gone', 'id/index.json', ['B'], 'b 0'],
    ["leaves out restic's lock files", 'new.restic/locks/1', ['B'], ''],
  ] as const)
    it(title, () => assert.equal(choose(path, versions), expected));

  it('reads muster-version-list/1', async () => {
    const { signal } = new AbortController();
    const list = { path: `${import.meta.dirname}/../../fixtures/version-list-1.ndjson`, versionId: '' };
    const versions = {
      open: () => Promise.resolve(createReadStream(list.path)),
    } as unknown as VersionedStore;
    const [backup] = await readListedBackups(versions, list, signal);
    const file = (await readListedFiles(versions, list, signal)).find(
      ({ path }) => path === `${backup?.id ?? ''}/backup.json`,
    );
    assert.equal(backup?.state, 'Complete');
    assert.match(
      JSON.stringify([file?.versionId, file?.sizeBytes, file?.untilMs]),
      /^\["[\w-]+",\d+,\d{13}\]$/,
    );
  });
});

describe('backup: the status of a backup schedule', () => {
  const lastRun = { id: 'a', state: 'Complete', startedAt: at(1), endedAt: at(1), message: '' } as const;
  const findGap = (status: BackupScheduleStatus) =>
    findObjectLockProblem(
      {
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'BackupSchedule',
        metadata: { name: 'a' },
        spec: { to: '', lockDays: 1 },
        status,
      },
      Date.parse(at(4)),
    ) ?? 'none';

  it('reports object locks that are missing, have expired, or expire before the next run', () => {
    assert.equal(findGap({}), 'none');
    assert.equal(findGap({ lastRun, lockedUntil: at(6), nextRunAt: at(5) }), 'none');
    assert.match(findGap({ lastRun }), /is not locked/);
    assert.match(findGap({ lastRun, lockedUntil: at(3) }), /ended at/);
    assert.match(findGap({ lastRun, lockedUntil: at(5), nextRunAt: at(6) }), /before its next run/);
  });

  it('reports why it will not run by itself', () => {
    const spec = { to: '', schedule: '0 0 30 2 *' };
    assert.match(explainInactiveSchedule({ spec: { to: '' } }) ?? '', /has no schedule/);
    assert.match(explainInactiveSchedule({ spec: { ...spec, suspend: true } }) ?? '', /suspended/);
    assert.match(explainInactiveSchedule({ spec, status: {} }) ?? '', /matches no time/);
    assert.equal(explainInactiveSchedule({ spec, status: { nextRunAt: at(5) } }), undefined);
  });
});
