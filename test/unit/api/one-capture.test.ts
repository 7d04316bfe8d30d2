import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

const source = path.join(import.meta.dirname, '../../../src');
const texts = globSync('**/*.ts', { cwd: source })
  .toSorted()
  .map((file) => [file, readFileSync(path.join(source, file), 'utf8')] as const);
const listFiles = (pattern: RegExp) => texts.filter(([, text]) => pattern.test(text)).map(([file]) => file);

/** Why each of these creates Snapshots without `build-capture.ts`. */
const exceptions = {
  'cli/adopt/import-by-export.ts': 'fills them from an export',
  'cli/adopt/snapshots.ts': 'takes them of a disk that has never run here',
  'cli/instance/shared/take-snapshot.ts': "is the user's own snapshot",
  'controllers/rename.ts': 'renames them',
  'controllers/transfer/prepare.ts': 'keeps a stopped disk',
  'lxd-api/instances/snapshot-routes.ts': "is the user's own snapshot",
  'lxd-api/resources/volumes/volume-routes.ts': "is the user's own snapshot",
  'lxd-api/streams/backups.ts': "is the user's own snapshot",
  'restore/apply/create-disks.ts': 'fills them from an export',
  'restore/apply/overwrite-disks.ts': 'keeps a stopped disk',
  'restore/apply/take-from-trash.ts': 'brings them back',
  'restore/plan/plan-import.ts': 'fills them from an export',
  'restore/plan/restore-plan.ts': 'fills them from an export',
};

describe('api/capture: the single implementation of consistent disk snapshots', () => {
  it('is imported by every module that creates Snapshots of a disk in use', () => {
    const creators = listFiles(
      /[cC]reate(?!Informer|\w*Index)\w*\(\s*([\w.]+,\s+)?snapshots,|kind: snapshots\.kind|kind \} = snapshots;/,
    );
    const users = listFiles(/\bbuild(Group)?Capture\(/);
    assert.deepEqual(
      creators.filter((file) => !users.includes(file)),
      Object.keys(exceptions),
    );
  });

  it('is the only code outside the instance drivers that freezes an instance', () => {
    assert.deepEqual(
      listFiles(/\.whileQuiesced\(/).filter((file) => !file.startsWith('hostagent/instance/')),
      ['hostagent/snapshot/freeze-writers.ts'],
    );
  });
});
