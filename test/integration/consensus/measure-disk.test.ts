import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { evaluateDisk } from '../../../src/consensus/space/disk-level.ts';
import { measureDisk } from '../../../src/consensus/space/measure-disk.ts';

const rootInContainer = 1_065_536;

describe('consensus/space: a disk that an instance fills', function () {
  this.timeout(30_000);
  const place = mkdtempSync(path.join(tmpdir(), 'muster-ext4-'));
  const disk = path.join(place, 'disk');

  before(() => {
    const image = path.join(place, 'image');
    execFileSync('truncate', ['--size=4G', image]);
    execFileSync('mkfs.ext4', ['-q', image]);
    mkdirSync(disk);
    execFileSync('mount', ['-o', 'loop', image, disk]);
    for (const directory of [place, disk]) chmodSync(directory, 0o711);
  });

  after(() => {
    execFileSync('umount', [disk]);
    rmSync(place, { recursive: true });
  });

  it('reports enough space for the database', async () => {
    const volume = path.join(disk, 'volume');
    mkdirSync(volume);
    chownSync(volume, rootInContainer, rootInContainer);
    const asInstance = [`--reuid=${rootInContainer}`, `--regid=${rootInContainer}`, '--clear-groups'];
    // Some blocks at the end are lost to its own bookkeeping: smaller files take what the larger leave.
    const take =
      'for m in 1024 256 64 16 4 1; do while fallocate -l ${m}M "$1/$m-$((i=i+1))"; do :; done; done';
    execFileSync('setpriv', [...asInstance, 'sh', '-c', `${take} 2>/dev/null`, 'sh', volume]);
    const { bavail, bsize } = statfsSync(disk);
    assert(bavail * bsize < 16 * 1024 ** 2, `${bavail * bsize} bytes left for others`);
    const measure = await measureDisk(disk, path.join(disk, 'reserve'));
    assert.equal(evaluateDisk(measure, 'ok').level, 'ok');
  });
});
