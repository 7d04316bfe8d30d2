import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../../scripts/root.ts';
import { narrowAreas } from '../../../../scripts/test/covered-code.ts';
import { evaluatePass } from '../../../../scripts/test/evaluate-pass.ts';
import { findUsedFiles } from '../../../../scripts/test/find-used-files.ts';

const texts = new Map([
  ['test/long/storage/lvm.test.ts', "import { a } from '../../support/imported.ts'; describeInGuest('lvm');"],
  ['scripts/test/seed.ts', "read('docs/how-to/read.md'); // as docs/how-to/moving.md says"],
  ['test/guest/lvm.ts', "import '../support/in-guest.ts'; import '../../bench/api/peer.ts';"],
  ['test/guest/zfs.ts', "import { c } from '../support/unused.ts';"],
  ['test/support/imported.ts', "spawn('sh', [path.join(import.meta.dirname, 'boot.sh')]);"],
  ['test/support/boot.sh', 'node "$here/started.ts" scripts/package/target.ts'],
  ['scripts/package/target.ts', ''],
  ['test/support/started.ts', "import { a } from './imported.ts'; import '../../src/base/unused.ts';"],
  ['test/support/in-guest.ts', "import { d } from '../../scripts/test/seed.ts';"],
  ['test/support/unused.ts', ''],
  ['bench/data/imported.ts', ''],
  ['bench/api/peer.ts', "import { f } from '../kit/load.ts';"],
  ['bench/kit/load.ts', ''],
]);
const run = {
  name: 'long/storage/lvm.test.ts',
  digest: 'digest',
  usedFiles: findUsedFiles(['test/long/storage/lvm.test.ts'], texts),
};
const pass = { at: '2026-02-01T00:00Z', commit: 'a'.repeat(40), files: 'digest' };
const after = (...changed: string[]) => ({
  commits: new Set([pass.commit]),
  listChangedSince: () => changed,
});

describe('scripts/test/evaluate-pass', () => {
  it('counts a pass after changes that the run does not cover', () => {
    const others = [
      'test/slow/waits.test.ts',
      'test/guest/zfs.ts',
      'test/support/unused.ts',
      'bench/data/imported.ts',
      'test/last-passes.json',
      'CHANGELOG.md',
      'docs/how-to/moving.md',
      'web/main.tsx',
      'scripts/package/write-bundle.ts',
      'src/hostagent/storage/zfs/zfs-driver.ts',
    ];
    assert.equal(evaluatePass(run, pass, after(...others)), undefined);
  });

  for (const file of [
    'test/long/storage/lvm.test.ts',
    'test/guest/lvm.ts',
    'test/support/imported.ts',
    'test/support/started.ts',
    'bench/api/peer.ts',
    'bench/kit/load.ts',
    'test/support/in-guest.ts',
    'test/support/boot.sh',
    'scripts/lab/spec.ts',
    'scripts/test/seed.ts',
    'docs/how-to/read.md',
    'scripts/package/target.ts',
    'src/new/module.ts',
    'native/shared/host-path.c',
    'crds/instance.yaml',
    'package-lock.json',
  ])
    it(`does not count a pass after a change of ${file}`, () => {
      assert.equal(evaluatePass(run, pass, after(file)), `changed since its pass at aaaaaaaa: ${file}`);
    });

  for (const [what, given, why] of [
    ['a run without a record', undefined, /no pass is on record/],
    ['a pass of other test files', { ...pass, files: 'other' }, /not those that passed/],
    ['a record without a time', { files: 'digest' }, /no pass is on record/],
    ['a pass with uncommitted changes', { at: pass.at, files: 'digest' }, /names no commit/],
    [
      'a pass before the previous release, or on another branch',
      { ...pass, commit: 'b'.repeat(40) },
      /not a commit of this release/,
    ],
  ] as const)
    it(`lists ${what}`, () => assert.match(evaluatePass(run, given, after()) ?? '', why));

  it('does not count the pass of a run that builds packages through npm after a change of that code', () => {
    const throughNpm = { ...run, name: 'long/hosts/npm-install.test.ts', usedFiles: new Set<string>() };
    assert.match(evaluatePass(throughNpm, pass, after('scripts/package/target.ts')) ?? '', /changed since/);
  });

  it('narrows only paths that exist', () => {
    const gone = narrowAreas.flatMap(([paths]) => paths).filter((one) => !existsSync(path.join(root, one)));
    assert.deepEqual(gone, []);
  });
});
