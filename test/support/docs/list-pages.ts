import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';
import { readPage, type Page } from './parse-page.ts';

/** Pages that need other hosts than those of a test cluster, each with the test that runs it. */
export const runElsewhere: Readonly<Record<string, string>> = {
  'docs/how-to/upgrade.md': 'test/long/upgrades/cluster-upgrade.test.ts',
  'docs/how-to/make-hosts.md': 'test/long/hosts/hosts-from-machines.test.ts',
  'docs/how-to/install.md': 'test/long/hosts/packages.test.ts',
  'docs/how-to/install-npm.md': 'test/long/hosts/npm-install.test.ts',
  'docs/how-to/try-manifests.md': 'test/simulated/demo.test.ts',
  'docs/how-to/encrypt-hosts.md': 'test/long/hosts/encrypted-host.test.ts',
  'docs/how-to/site.md': 'test/long/declared/site.test.ts',
  'docs/how-to/cloud.md': 'test/long/ceph/cloud.test.ts',
};

/** Records, reports, pages for contributors, and generated pages. */
const exclude = [
  'docs/adr/**',
  'docs/benchmarks/**',
  'docs/development/**',
  'docs/reference/kinds/**',
  'docs/reference/commands/**',
];

/** All that tell a reader what to do. */
export function listPages(): readonly Page[] {
  return globSync(['README.md', 'docs/**/*.md'], { cwd: root, exclude })
    .toSorted()
    .map((file) => readPage(file, readFileSync(path.join(root, file), 'utf8')));
}
