import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { readVersion } from '../../../src/base/release-root.ts';
import { migrateDataDir } from '../../../src/daemon/data-dir-version.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';

// Installs this release's scripts, then tries a package whose prerm always succeeds. Prints the verdicts of apt's hook and of dpkg.
const script = `
  cd "$0"; mkdir -p var/lib/dpkg package/DEBIAN package/usr/lib/muster
  pack() {
    printf 'Package: muster\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$1" >package/DEBIAN/control
    dpkg-deb -Znone --build package muster.deb >&2
  }
  put() { dpkg --root "$0" --log log --force-script-chrootless,unsafe-io --install muster.deb >&2; }
  install "$1/prerm" package/DEBIAN; install "$1/check-downgrade" package/usr/lib/muster
  pack "$2"; put
  echo '#!/bin/sh' >package/DEBIAN/prerm; pack "$3"
  echo "$0/muster.deb" | DPKG_ROOT=$0 "$1/check-downgrade" && echo allowed || echo refused
  put || true
  dpkg-query --root "$0" --show --showformat '\${db:Status-Status} \${Version}' muster`;

const { newest } = ownFeatureLevels;
const table = [
  ['allows the previous release while the level is held', newest - 1, -1, true],
  ['refuses an earlier one', newest - 1, -2, false],
  ['refuses the previous release at the newest level', newest, -1, false],
  ['allows an earlier patch release', newest, 0, true],
  ['allows any release on a host without a member', undefined, -2, true],
] as const;

describe('packaging/check-downgrade', () => {
  for (const [name, level, step, isAllowed] of table)
    it(name, async () => {
      await using host = await mkdtempDisposable(path.join(tmpdir(), 'muster-dpkg-'));
      const dataDir = describeDataDir(path.join(host.path, 'var/lib/muster'));
      await mkdir(dataDir.root, { recursive: true });
      if (level !== undefined) await writeFile(dataDir.config, '{}');
      await migrateDataDir(dataDir, silentLogger, level);
      const [major, minor] = readVersion().split('.');
      const own = `${major}.${minor}.9~trixie`;
      const other = `${major}.${Number(minor) + step}.0~trixie`;
      assert.equal(
        await runCommand('sh', ['-ec', script, host.path, path.join(root, 'packaging'), own, other]),
        isAllowed ? `allowed\ninstalled ${other}` : `refused\ninstalled ${own}`,
      );
    });
});
