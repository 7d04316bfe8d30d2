// The long tests take hours, so a run that was interrupted, or had failures, goes on where it was.
import { createHash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { parseJson } from '../../src/base/json-object.ts';
import { ignoreCodes } from '../../src/base/system-code-of.ts';
import { runCommand } from '../lab/run-command.ts';

export interface PassedRun {
  /** A commit, followed by `+` and a hash if there were uncommitted changes. */
  readonly state: string;
  readonly passed: number;
}

export interface PassedRuns {
  /** The run of this name, if it has passed in a state that still counts. `files` are its test files. */
  find(name: string, files: readonly string[]): PassedRun | undefined;
  /** `passed` is undefined for a failure, which also forgets an earlier pass. */
  record(name: string, passed: number | undefined): Promise<void>;
}

/**
 * Counts what has passed in the checkout's present state. With `since`, also counts what has passed on top of that commit
 * or a later one, unless its test files have changed since that commit.
 */
export async function openPassedRuns(checkout: string, since?: string): Promise<PassedRuns> {
  const git = (...args: readonly string[]): Promise<string> => runCommand('git', ['-C', checkout, ...args]);
  const state = await readState(git, checkout);
  const earlier =
    since === undefined
      ? []
      : [await git('rev-parse', '--verify', `${since}^{commit}`), await git('rev-list', `${since}..HEAD`)];
  const commits = new Set(earlier.join('').split('\n'));
  const changed = since === undefined ? [] : (await git('diff', '--name-only', since)).split('\n');
  const file = path.join(checkout, 'build', 'passed-runs.json');
  const text = (await readFile(file, 'utf8').catch(ignoreCodes('ENOENT'))) ?? '[]';
  const entries = parseJson(text);
  const isWhole = Array.isArray(entries) && entries.every((entry) => Array.isArray(entry));
  if (!isWhole) console.error('test: build/passed-runs.json is damaged, so all files run again');
  const runs = new Map(isWhole ? (entries as [string, PassedRun][]) : []); // our own file
  let written = Promise.resolve();
  return {
    find(name, files) {
      const run = runs.get(name);
      if (run === undefined || run.state === state) return run;
      const isCounted = commits.has(run.state.replace(/\+.*/, ''));
      return isCounted && !files.some((one) => changed.includes(one)) ? run : undefined;
    },
    record(name, passed) {
      if (passed === undefined) runs.delete(name);
      else runs.set(name, { state, passed });
      written = written.then(async () => {
        await writeFile(`${file}.new`, JSON.stringify([...runs]));
        await rename(`${file}.new`, file);
      });
      return written;
    },
  };
}

async function readState(
  git: (...args: readonly string[]) => Promise<string>,
  checkout: string,
): Promise<string> {
  const commit = (await git('rev-parse', 'HEAD')).trim();
  const changed = await git('diff', '--name-only', '--no-renames', '-z', 'HEAD');
  const added = await git('ls-files', '--others', '--exclude-standard', '-z');
  // The tests themselves write the records in test/.
  const files = `${changed}${added}`
    .split('\0')
    .filter((name) => name !== '' && !/^test\/[\w-]+\.json$/.test(name));
  if (files.length === 0) return commit;
  const hash = createHash('sha256');
  for (const name of files) {
    const content = await readFile(path.join(checkout, name)).catch(ignoreCodes('ENOENT', 'EISDIR'));
    hash.update(`${name}\0${content?.length}\0`).update(content ?? '');
  }
  return `${commit}+${hash.digest('hex')}`;
}
