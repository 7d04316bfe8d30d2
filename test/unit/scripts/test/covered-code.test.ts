import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../../scripts/root.ts';
import { isCoveredBy, runsWithManagedCeph, runsWithVms } from '../../../../scripts/test/covered-code.ts';
import { listGuestFiles } from '../../../../scripts/test/find-used-files.ts';

const tests = path.join(root, 'test');
const longRuns = globSync('{hostile,long,slow}/**/*.test.ts', { cwd: tests });
const read = (file: string) => readFileSync(file, 'utf8');

/** Returns the file, and what it imports from `test/`, directly or not. */
function listImports(start: string): readonly string[] {
  const files = new Set([start]);
  for (const file of files) {
    const text = read(file);
    const imported = Array.from(text.matchAll(/from '(\.[^']+\.ts)'/g), ([, to]) =>
      path.join(path.dirname(file), to),
    );
    const inGuest = listGuestFiles(text).map((one) => path.join(root, one));
    for (const other of [...imported, ...inGuest]) if (other.startsWith(tests)) files.add(other);
  }
  return [...files];
}

describe('scripts/test/covered-code', () => {
  it('names each long run that has the image of a VM, or the helpers that drive one', () => {
    const withVms = longRuns.filter((name) => {
      const file = path.join(tests, name);
      const usesHelper = listImports(file).some((one) =>
        /(?:machines|machine-image|drive-hosts)\.ts$/.test(one),
      );
      return usesHelper || /--vm\b/.test(read(file));
    });
    assert(withVms.includes('long/ceph/ceph-machines.test.ts'));
    assert.deepEqual(
      withVms.filter((name) => !runsWithVms.test(name)),
      [],
    );
  });

  it('counts a source file for each long run whose test code imports it', () => {
    const missed = longRuns.flatMap((name) =>
      listImports(path.join(tests, name))
        .flatMap((file) => Array.from(read(file).matchAll(/^(?!import type).*from '[./]+(src\/[^']+)'/gm)))
        .filter(([, source]) => !isCoveredBy({ name, usedFiles: new Set() }, source))
        .map(([, source]) => `${name}: ${source}`),
    );
    assert.deepEqual(missed, []);
  });

  it('counts the web page for each long run that opens a browser', () => {
    const withBrowser = longRuns.filter((name) =>
      listImports(path.join(tests, name)).some((one) => one.endsWith('browser/chromium.ts')),
    );
    assert(withBrowser.includes('long/upgrades/undo-upgrade.test.ts'));
    assert.deepEqual(
      withBrowser.filter((name) => !isCoveredBy({ name, usedFiles: new Set() }, 'web/main.tsx')),
      [],
    );
  });

  it('names each long run that can create a CephCluster', () => {
    const creates = /['" ]CephCluster['"\n]|cloud init|'cloud', 'init'/;
    const withCeph = longRuns.filter((name) =>
      listImports(path.join(tests, name)).some(
        // Its builders return objects for unit tests, and apply nothing.
        (one) => !one.endsWith('build-objects.ts') && creates.test(read(one)),
      ),
    );
    assert(withCeph.includes('long/ceph/own-ceph.test.ts'));
    assert.deepEqual(
      withCeph.filter((name) => !runsWithManagedCeph.test(name)),
      [],
    );
  });
});
