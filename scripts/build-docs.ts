// `npm run docs`: docs/ as one site, into build/site. It fails at a dead link, and at a page that docs/index.md does not list.
import { cpSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { findDeadLinks } from './docs/find-dead-links.ts';
import { readNavigation } from './docs/read-navigation.ts';
import { stagePages } from './docs/stage-pages.ts';
import { runCommand } from './lab/run-command.ts';
import { root } from './root.ts';

const site = path.join(root, 'build/site');
const work = path.join(root, 'build/site-source');
const pages = path.join(work, 'docs');

function failAt(problems: readonly string[]): void {
  for (const problem of problems) console.error(`docs: ${problem}`);
  if (problems.length > 0) process.exit(1);
}

/** The decisions are too many for a side bar: their index lists them. */
function listDirectory(page: string): readonly string[] {
  if (!page.endsWith('/index.md') || page.startsWith('adr/')) return [page];
  const all = globSync(`${path.dirname(page)}/*.md`, { cwd: pages });
  return [
    ...new Set([page, ...all.toSorted((a, b) => path.parse(a).name.localeCompare(path.parse(b).name, 'en'))]),
  ];
}

rmSync(work, { recursive: true, force: true });
failAt(stagePages(root, pages));
const nav = JSON.stringify(readNavigation(readFileSync(path.join(pages, 'index.md'), 'utf8'), listDirectory));
const unlisted = globSync('**/*.md', { cwd: pages, exclude: ['adr/**', 'repository/**'] }).filter(
  (page) => !nav.includes(`"${page}"`),
);
failAt(unlisted.map((page) => `docs/index.md does not list ${page}`));

cpSync(path.join(import.meta.dirname, 'docs/site.css'), path.join(pages, 'site.css'));
const config = path.join(work, 'mkdocs.yml');
writeFileSync(
  config,
  `${readFileSync(path.join(import.meta.dirname, 'docs/mkdocs.yml'), 'utf8')}nav: ${nav}\n`,
);
console.log('docs: running MkDocs');
await runCommand('mkdocs', ['build', '--strict', '--config-file', config, '--site-dir', site], {
  timeoutMs: 600_000,
});
failAt(findDeadLinks(site));
console.log(
  'docs: built build/site. To read and search it: python3 -m http.server --bind 127.0.0.1 --directory build/site',
);
