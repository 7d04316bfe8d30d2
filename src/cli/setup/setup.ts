import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, lstatSync, readdirSync, realpathSync, type Stats } from 'node:fs';
import path from 'node:path';
import { findNpmRelease } from '../../base/npm-release.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import { UsageError } from '../../base/usage-error.ts';

const groupWrite = 0o020;
const otherWrite = 0o002;
const sticky = 0o1000;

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

/** The first path through which a user other than root could change this file or directory tree. */
export function findWritablePath(given: string): string | undefined {
  const target = realpathSync(given);
  for (let child = target; child !== path.dirname(child); child = path.dirname(child)) {
    const stats = lstatSync(path.dirname(child));
    // In a sticky directory such as /tmp, other users cannot replace root's entries.
    if (stats.uid !== 0 || (isShared(stats) && (stats.mode & sticky) === 0)) return path.dirname(child);
  }
  const entries = lstatSync(target).isDirectory()
    ? readdirSync(target, { recursive: true, encoding: 'utf8' })
    : [];
  // A symlink has mode 777, and so counts as writable. That is harmless, because the npm package has no symlinks.
  return [target, ...entries.map((entry) => path.join(target, entry))].find((file) => {
    const stats = lstatSync(file);
    return stats.uid !== 0 || isShared(stats);
  });
}

function isShared({ mode, gid }: Stats): boolean {
  return (mode & otherWrite) !== 0 || ((mode & groupWrite) !== 0 && gid !== 0);
}
