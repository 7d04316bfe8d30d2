import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ChangeTrackedSnapshot } from '../../../src/hostagent/storage/change-tracked-snapshot.ts';
import { openDiskBackups } from '../../support/contracts/disk-backups.ts';

describe('host: hostagent: a chunked incremental backup', function () {
  this.timeout(120_000);
  let backups: Awaited<ReturnType<typeof openDiskBackups>>;
  let snapshot: ChangeTrackedSnapshot;
  const run = (script: string) =>
    execFileSync('bash', ['-ec', script], { cwd: snapshot.rootfs, encoding: 'utf8' });
  const save = async (changes: Partial<ChangeTrackedSnapshot> = {}) =>
    (await backups.saveOpened({ ...snapshot, ...changes })) ?? assert.fail(JSON.stringify(backups.warnings));

  before(async () => (backups = await openDiskBackups()));
  after(() => backups[Symbol.dispose]());
  // A pool that never reports a change.
  beforeEach(() => {
    const rootfs = join(backups.directory, crypto.randomUUID());
    mkdirSync(rootfs);
    backups.warnings.length = 0;
    const done = () => Promise.resolve();
    snapshot = {
      rootfs,
      tracking: 'inode',
      lineage: rootfs,
      listChanges: () => [],
      keepBaseline: done,
      [Symbol.asyncDispose]: done,
    };
  });

  it("detects a change that the pool's change tracking missed, reports it, and reads the entire disk", async () => {
    // With 1,000 windows, the sample has one of them.
    const write = (pattern: number) =>
      run(
        `truncate -s 4000M disk; seq 0 4 3999 | sed 's/.*/write -P ${pattern} &M 4k/' | qemu-io -f raw -t unsafe disk`,
      );
    write(1);
    await save();
    write(2);
    const saved = await save();
    assert.deepEqual(
      backups.warnings.map(({ reason }) => reason),
      ['ChangeMissed'],
    );
    await backups.runInRestored(saved, `qemu-img compare -f raw -F raw disk ${snapshot.rootfs}/disk`);
  });

  it('reads the entire disk if its chunk list is damaged or its baseline is gone', async () => {
    run('head -c 5M /dev/urandom >large');
    await save();
    run(`for file in ${backups.directory}/work/disks/*/*/state; do echo x >>"$file"; done`);
    const listChanges = (baseline?: string) => (baseline === undefined ? [] : assert.fail('it is gone'));
    for (const saved of [await save(), await save({ listChanges })])
      assert.equal(saved.restic?.pieces?.readBytes, saved.sizeBytes);
  });

  it('is restored by restic and tar alone, and fails a read whose checksum differs', async () => {
    writeFileSync(join(snapshot.rootfs, 'kept'), 'text');
    const { restic = assert.fail(), ...saved } = await save();
    const dump = `RESTIC_PASSWORD=muster restic --no-cache --no-lock -r ../test.restic dump ${restic.snapshot} /disk.pieces`;
    assert.equal(run(`${dump} | tar -xO | tar -xO ./kept`), 'text');
    const pieces = { crc32: 1, readBytes: 0 };
    await assert.rejects(backups.read({ ...saved, restic: { ...restic, pieces } }), /checksum mismatch/);
  });

  it('falls back to a full tar backup for a disk with a very long path, and reports why', async () => {
    run(`mkdir -p ${`${'d'.repeat(250)}/`.repeat(15)}`);
    assert.equal(await backups.saveOpened(snapshot), undefined);
    assert.match(
      backups.warnings[0]?.message ?? '',
      /all of it is read, because it has a path of more than 3,500 bytes/,
    );
  });
});
