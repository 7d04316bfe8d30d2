import { existsSync, readFileSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import path from 'node:path';

import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

// 0.1.0 had the list of its helpers in its set-up; the first version of the script is that list.
const setUpScript = `
  git -C "$1" archive "$2" | tar -x
  [ -e scripts/compile-helpers ] ||
    git -C "$1" show "$(git -C "$1" log --diff-filter=A --format=%H -- scripts/compile-helpers):scripts/compile-helpers" >scripts/compile-helpers
  sh "$1/scripts/npm" ci --loglevel=error
  sh scripts/compile-helpers build cc -O2
  "$3" scripts/build.ts
  "$3" scripts/build-web.ts`;

/** 0.2.0, the last release with VMs of hardware version 1 and containers without a default cloud-init seed. */
export const release020 = '3e5d5bdf7add19c1338163e721283e4e10a775ed';

export const previousCommit = readFileSync(path.join(root, 'packaging', 'previous-release'), 'utf8').trim();

/** The sources of the commit in `packaging/previous-release`. */
export async function ensurePreviousRelease(): Promise<string> {
  return ensureRelease(previousCommit);
}

/** Undefined in a checkout without that commit, such as a shallow clone. */
export async function findPreviousRelease(): Promise<string | undefined> {
  const { code } = await tryCommand('git', ['-C', root, 'cat-file', '-e', previousCommit]);
  return code === 0 ? ensurePreviousRelease() : undefined;
}

/** The sources of that commit, set up once with their own dependencies. */
export async function ensureRelease(commit: string): Promise<string> {
  const tree = path.join(root, 'build', 'releases', commit);
  if (existsSync(tree)) return tree;
  // Two tests may set up the same commit at once.
  const draft = `${tree}.${process.pid}`;
  await rm(draft, { recursive: true, force: true });
  await mkdir(draft, { recursive: true });
  const script = ['bash', '-euo', 'pipefail', '-c', setUpScript, 'set-up', root, commit, process.execPath];
  await runCommand('env', ['-C', draft, ...script], { timeoutMs: 900_000 });
  await (existsSync(tree) ? rm(draft, { recursive: true }) : rename(draft, tree));
  return tree;
}
