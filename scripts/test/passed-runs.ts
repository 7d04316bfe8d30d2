// The long tests take hours, so a run that was interrupted, or had failures, goes on where it was.
import { createHash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { ignoreCodes } from '../../src/base/system-code-of.ts';
import { runCommand } from '../lab/run-command.ts';

export interface PassedRun {
  /** A commit, followed by `+` and a hash if there were uncommitted changes. */
  readonly state: string;
  readonly passed: number;
}

export interface PassedRuns {
  /** The run of this name, if it has passed in a state that still counts. */
  find(name: string): PassedRun | undefined;
  /** `passed` is undefined for a failure, which also forgets an earlier pass. */
  record(name: string, passed: number | undefined): Promise<void>;
}

/** Counts what has passed in the checkout's present state, and with `since` also at that commit and those after it. */
export async function openPassedRuns(checkout: string, since?: string): Promise<PassedRuns> {
  const git = (...args: readonly string[]): Promise<string> => runCommand('git', ['-C', checkout, ...args]);
  const state = await readState(git, checkout);
  const earlier =
    since === undefined
      ? []
      : [await git('rev-parse', '--verify', `${since}^{commit}`), await git('rev-list', `${since}..HEAD`)];
  const counted = new Set([state, ...earlier.join('').split('\n')]);
  const file = path.join(checkout, 'build', 'passed-runs.json');
  const text = (await readFile(file, 'utf8').catch(ignoreCodes('ENOENT'))) ?? '[]';
  const runs = new Map(JSON.parse(text) as [string, PassedRun][]); // our own file
  let written = Promise.resolve();
  return {
    find(name) {
      const run = runs.get(name);
      return run !== undefined && counted.has(run.state) ? run : undefined;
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
  const files = `${changed}${added}`.split('\0').filter((name) => name !== '');
  if (files.length === 0) return commit;
  const hash = createHash('sha256');
  for (const name of files) {
    const content = await readFile(path.join(checkout, name)).catch(ignoreCodes('ENOENT', 'EISDIR'));
    hash.update(`${name}\0${content?.length}\0`).update(content ?? '');
  }
  return `${commit}+${hash.digest('hex')}`;
}
