import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { Ajv } from 'ajv';
import { loadAll } from 'js-yaml';

import { root } from '../../../scripts/root.ts';
import { checkGrammar } from '../../support/docs/check-grammar.ts';
import { listPages, runElsewhere } from '../../support/docs/list-pages.ts';

const read = (name: string): string => readFileSync(path.join(root, name), 'utf8');

describe('docs: the commands shown in the documentation', function () {
  this.timeout(30_000); // the schemas of all kinds are compiled
  // test/long/clients/pages.test.ts runs the steps of this same list, and making it fails at a block that would be passed over.
  const pages = listPages();

  it('runs every page except the listed ones', () => {
    const counts = pages.flatMap(({ file, excused }) =>
      excused.length === 0 ? [] : `${file}: ${excused.length}`,
    );
    assert.deepEqual(counts, [
      'docs/how-to/clients.md: 1',
      'docs/how-to/controllers.md: 6',
      'docs/how-to/devices.md: 2',
      'docs/how-to/disaster-recovery.md: 1',
      'docs/how-to/images.md: 2',
      'docs/how-to/lvm.md: 2',
      'docs/how-to/ovn.md: 2',
      'docs/how-to/production.md: 3',
      'docs/how-to/restore-files.md: 3',
      'docs/how-to/shutdown.md: 3',
      'docs/how-to/virtual-machines.md: 1',
      'docs/how-to/zfs.md: 2',
      'docs/reference/init.md: 1',
      'docs/reference/lxd-api/access.md: 5',
    ]);
  });

  it('finds each page that is listed as tested elsewhere in the test file listed for it', () => {
    const forgotten = Object.entries(runElsewhere).filter(([page, test]) => !read(test).includes(page));
    assert.deepEqual(forgotten, []);
  });

  it('runs lxc only on pages that ask for it to be set up', () => {
    const lacking = pages
      .filter(({ steps }) => steps.some(({ command }) => command.startsWith('lxc ')))
      .filter(({ needs }) => !needs.some((need) => ['lxc', 'LXD', 'the demo'].includes(need)));
    assert.deepEqual(
      lacking.map(({ file }) => file),
      [],
    );
  });

  it('uses only existing commands and flags, also on pages that are not run', () => {
    const problems = pages.flatMap(({ file, steps, excused, named }) =>
      [...steps, ...excused, ...named].flatMap(({ command, line }) =>
        checkGrammar(command).map((problem) => `${file}:${line}: ${problem}`),
      ),
    );
    assert.deepEqual(problems, []);
  });

  for (const [line, want] of [
    ['muster cluster evacuat n2', ['"cluster" has no "evacuat"']],
    ['a=$(muster list --colour) | sudo musterd run -x', ['"list" has no "--colour"', '"run" has no "-x"']],
    ['muster --cluster b exec web -n blue -- ls -l # or --other', []],
  ] as const)
    it(`classifies the line: ${line}`, () => assert.deepEqual(checkGrammar(line), want));

  it('has manifests that fit the schemas of their kinds', () => {
    const ajv = new Ajv({ strict: false, logger: false });
    for (const file of globSync('clients/schemas/*.json', { cwd: root }))
      ajv.addSchema(JSON.parse(read(file)) as object, path.basename(file)); // they are generated
    const manifests = pages.flatMap(({ file }) =>
      [...read(file).matchAll(/^```yaml\n([^]*?)^```/gm)]
        .filter(([block]) => block.includes('apiVersion: muster.dev/'))
        .flatMap(([, yaml = '']) => loadAll(yaml).map((manifest) => ({ file, manifest }))),
    );
    assert.notEqual(manifests.length, 0);
    const problems = manifests.flatMap(({ file, manifest }) =>
      ajv.validate('all.json', manifest) ? [] : `${file}: ${ajv.errorsText()}`,
    );
    assert.deepEqual(problems, []);
  });
});
