// Debian systems as stacks of directories for overlayfs: the smallest system at the bottom, and a layer for each set of packages.
// Each is made once, and never written afterwards, so that any number of hosts and builds can stand on it.
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { copyNetworkSettings, findPackageSource, treesDirectory } from './debian-tree.ts';
import { runCommand, tryCommand } from './run-command.ts';

/** The uppermost directory first, as overlayfs wants them. */
export type Stack = readonly string[];

const installMs = 30 * 60_000;
const debianSuites = ['bookworm', 'trixie'];

/** A suite that is not Debian's is taken for one of Ubuntu, whose mirror has to be named. */
export async function ensureBase(suite: string, mirror?: string): Promise<Stack> {
  const isDebian = debianSuites.includes(suite);
  const base = await ensureDirectory(`base-${suite}`, `a minimal ${suite}`, async (draft) => {
    if (!isDebian && mirror === undefined)
      throw new Error(`${suite} is none of ${debianSuites.join(' and ')}: name its mirror with --mirror URL`);
    const flags = ['--variant=minbase', `--components=${isDebian ? 'main' : 'main,universe'}`];
    const source = mirror ?? (await findPackageSource());
    await runCommand('debootstrap', ['--version']).catch((cause: unknown) => {
      throw new Error('debootstrap is missing: apt-get install debootstrap', { cause });
    });
    await runCommand('debootstrap', [...flags, suite, draft, source], { timeoutMs: installMs });
    await copyNetworkSettings(draft);
    // Waiting for the disk after each file takes most of the time of an installation.
    await writeFile(path.join(draft, 'etc/dpkg/dpkg.cfg.d/unsafe-io'), 'force-unsafe-io\n');
    await runCommand('chroot', [draft, 'apt-get', 'clean']);
  });
  return [base];
}

/** The stack with these packages on top of it. One of another architecture is named as apt does: `libc6:arm64`. */
export async function ensureLayer(stack: Stack, packages: readonly string[]): Promise<Stack> {
  if (packages.length === 0) return stack;
  const sorted = [...new Set(packages)].toSorted();
  const key = JSON.stringify([stack.map((directory) => path.basename(directory)), sorted]);
  const name = `layer-${createHash('sha256').update(key).digest('hex').slice(0, 12)}`;
  const layer = await ensureDirectory(name, sorted.join(' '), async (draft) => {
    await runOnStack(stack, installScript, { args: sorted, upper: draft });
  });
  return [layer, ...stack];
}

// No package starts its service.
const installScript = `
  printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d
  chmod +x /usr/sbin/policy-rc.d
  for package; do case $package in *:*) dpkg --add-architecture "\${package#*:}" ;; esac; done
  apt-get update
  apt-get install -y --no-install-recommends "$@"
  apt-get clean
  rm /usr/sbin/policy-rc.d`;

// Of the machine it has the network, and devices that hold nothing.
const enterScript = `
  lower=$1 upper=$2 scratch=$3 shared=$4 script=$5
  shift 5
  mkdir -p "$upper" "$scratch/work" "$scratch/root"
  mount -t overlay -o "lowerdir=$lower,upperdir=$upper,workdir=$scratch/work" stack "$scratch/root"
  cd "$scratch/root"
  mount -t proc -o ro proc proc
  mount -t tmpfs -o mode=755 run run
  [ -z "$shared" ] || mount --bind "$shared" mnt
  exec chroot . env -i -C /mnt HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \\
    sh -euc "$script" script "$@"`;

interface RunOptions {
  readonly args?: readonly string[];
  /** A directory of the machine, which the script starts in: `/mnt` there. */
  readonly shared?: string;
  /** Takes what the script changes; without one, that is thrown away. */
  readonly upper?: string;
}

/** Runs a shell script as root of that system; answers what it printed. */
export async function runOnStack(stack: Stack, script: string, options: RunOptions = {}): Promise<string> {
  // overlayfs wants its work directory on the file system of the upper one.
  const parent = options.upper === undefined ? treesDirectory : path.dirname(options.upper);
  const scratch = await mkdtemp(path.join(await realpath(parent), 'run-'));
  const { args = [], shared = '', upper = path.join(scratch, 'upper') } = options;
  const namespaces = ['--mount', '--uts', '--ipc', '--pid', '--fork', '--kill-child'];
  const entered = ['sh', '-euc', enterScript, 'enter', stack.join(':'), upper, scratch, shared, script];
  try {
    const { code, stdout, stderr } = await tryCommand('unshare', [...namespaces, ...entered, ...args], {
      timeoutMs: installMs,
    });
    if (code === 0) return stdout;
    const said = `${stdout}${stderr}`.trimEnd().split('\n').slice(-30).join('\n');
    throw new Error(`a script in ${path.basename(stack.at(-1) ?? '')} failed with code ${code}:\n${said}`);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Two who make the same directory at once do not disturb each other: the first to be done counts. */
async function ensureDirectory(
  name: string,
  what: string,
  fill: (draft: string) => Promise<void>,
): Promise<string> {
  await mkdir(treesDirectory, { recursive: true });
  const directory = path.join(await realpath(treesDirectory), name);
  if (existsSync(directory)) return directory;
  console.log(`installing ${what} into ${directory}`);
  const draft = `${directory}.${process.pid}`;
  await mkdir(draft, { mode: 0o755 });
  try {
    await fill(draft);
    if (!existsSync(directory)) await rename(draft, directory);
  } finally {
    await runCommand('rm', ['-rf', '--one-file-system', draft], { timeoutMs: installMs });
  }
  return directory;
}
