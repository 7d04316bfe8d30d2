// `npm run check:release`: lists the long runs that have to pass before HEAD may be released.
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { readFlags } from './read-flags.ts';
import { root } from './root.ts';
import { evaluatePass } from './test/evaluate-pass.ts';
import { findUsedFiles } from './test/find-used-files.ts';
import { levels } from './test/levels.ts';
import { readCleanCommit } from './test/passed-runs.ts';
import { planRuns } from './test/plan-runs.ts';
import { digestFiles, durations, lastPasses } from './test/records.ts';

const previousReleaseFile = 'packaging/previous-release';
const loadedByAll = ['.mocharc.json', 'test/support/reporter.ts'];

function readGitLines(...args: readonly string[]): readonly string[] {
  const output = execFileSync('git', ['-C', root, '-c', 'core.quotePath=false', ...args], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: 60_000,
  });
  return output.split('\n').filter((line) => line !== '');
}

/** Returns the commits after the previous release, as a range for Git. */
function readReleaseRange(head: string): string {
  const previous = readFileSync(path.join(root, previousReleaseFile), 'utf8').trim();
  try {
    readGitLines('merge-base', '--is-ancestor', '--end-of-options', previous, head);
  } catch {
    throw new Error(
      `"${previous}" in ${previousReleaseFile} is no ancestor of HEAD; in a shallow clone, run "git fetch --unshallow"`,
    );
  }
  return `${previous}..${head}`;
}

/** Files that were deleted in `range` have an empty text, so that a run which still names one is found. */
function readTestCode(range: string): ReadonlyMap<string, string> {
  const patterns = ['.mocharc.json', '{bench,scripts,test}/**/*.{ts,sh}'];
  const deleted = readGitLines(
    'log',
    '--format=',
    '--name-only',
    '--no-renames',
    '--diff-filter=D',
    range,
    '--',
    'test',
  );
  const texts = new Map(deleted.map((file) => [file, '']));
  for (const file of globSync(patterns, { cwd: root }))
    texts.set(file, readFileSync(path.join(root, file), 'utf8'));
  return texts;
}

/** Returns whether HEAD may be released. */
async function main(): Promise<boolean> {
  const head = await readCleanCommit(root);
  if (head === undefined)
    throw new Error('it needs a Git checkout without uncommitted changes; see "git status"');
  const range = readReleaseRange(head);
  const commits = new Set(readGitLines('rev-list', range));
  const changes = new Map<string, readonly string[]>();
  const listChangedSince = (commit: string): readonly string[] => {
    const files = changes.get(commit) ?? readGitLines('diff', '--name-only', '--no-renames', commit, head);
    changes.set(commit, files);
    return files;
  };
  const passes = lastPasses.read();
  const seconds = durations.read();
  const runs = planRuns(levels, globSync('test/**/*.test.ts', { cwd: root })).filter(
    ({ level }) => level.isLong,
  );
  if (runs.length === 0) throw new Error('it finds no long test');
  const texts = readTestCode(range);
  const due = runs.flatMap((run) => {
    const { name, files } = run;
    const usedFiles = findUsedFiles([...files, ...loadedByAll], texts);
    const why = evaluatePass({ name, usedFiles, digest: digestFiles(run) }, passes[name], {
      commits,
      listChangedSince,
    });
    return why === undefined ? [] : [{ name, why }];
  });
  for (const { name, why } of due) console.log(`${name}: ${why}`);
  const hours = due.reduce((sum, { name }) => sum + (seconds[name] ?? 0), 0) / 3_600;
  const unmeasured = due.filter(({ name }) => seconds[name] === undefined).length;
  const notCounted = unmeasured === 0 ? '' : `, not counting ${unmeasured} without a recorded duration`;
  const subject = head.slice(0, 8);
  console.log(
    due.length === 0
      ? `${subject} may be released: all ${runs.length} long runs have passed`
      : `\n${subject} may not be released: ${due.length} of ${runs.length} long runs are due, and take ${hours.toFixed(1)} hours one after the other${notCounted}`,
  );
  return due.length === 0;
}

readFlags({});
try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  console.error(`check:release: ${describeError(error)}`);
  process.exitCode = 2;
}
