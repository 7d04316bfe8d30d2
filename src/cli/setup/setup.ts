import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { findNpmRelease } from '../../base/npm-release.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import { findWritablePath } from './find-writable-path.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Prepares this host to run a member from the npm package. packaging/setup-host does the work. */
export async function setUpHost({ minimal }: { readonly minimal?: true }): Promise<void> {
  const release = findNpmRelease();
  if (release === undefined) {
    if (existsSync(path.join(findReleaseRoot(import.meta.url), 'scripts', 'setup')))
      throw new UsageError('this muster runs from a checkout: run "npm run setup" there instead');
    console.log('setup: nothing to do: this muster is from the Debian package, which has set up the host');
    return;
  }
  if (process.geteuid?.() !== 0) {
    throw new UsageError(
      'setup needs root to install packages and services: run "sudo muster setup". The client commands work without it',
    );
  }
  const writable = findWritablePath(release) ?? findWritablePath(process.execPath);
  if (writable !== undefined) {
    throw new Error(
      `setup refused: a user other than root can change ${writable}, and the member would run its files as root. ` +
        'Install the package as root in a directory that only root can write, for example with "sudo npm install -g"',
    );
  }
  const args = [path.join(release, 'setup', 'setup-host'), process.execPath];
  const child = spawn('/bin/sh', minimal === true ? [...args, '--minimal'] : args, { stdio: 'inherit' });
  const [code] = (await once(child, 'exit')) as [number | null]; // the arguments of the 'exit' event
  // The script has printed the cause.
  if (code !== 0) process.exitCode = 1;
}
