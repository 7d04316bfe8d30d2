// Directories with a Debian of their own, in which nothing of what this machine has besides can help.
import { existsSync } from 'node:fs';
import { cp, glob, mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';

import { runCommand } from './run-command.ts';

export const treesDirectory = path.join(import.meta.dirname, '..', '..', 'build', 'debian');
/** Debian 13 with its Incus, which Debian 12 does not have. */
export const incusTree = path.join(treesDirectory, 'incus');
const installMs = 20 * 60_000;

/** A tree of the suite with git, npm and nothing else; whoever asked for it removes it. */
export async function copyDebianTree(suite: string): Promise<string> {
  const pristine = await ensureTree(path.join(treesDirectory, suite), suite, ['git', 'npm']);
  const tree = await mkdtemp(path.join(treesDirectory, 'run-'));
  await runCommand('cp', ['-a', '--reflink=auto', `${pristine}/.`, tree], { timeoutMs: installMs });
  await copyNpmSettings(tree);
  return tree;
}

/** Copies this user's npm settings, except those about TLS trust: in the tree, npm has to rely on the host's CAs. */
export async function copyNpmSettings(tree: string): Promise<void> {
  const file = path.join(homedir(), '.npmrc');
  const lines = existsSync(file) ? (await readFile(file, 'utf8')).split('\n') : [];
  const kept = lines.filter((line) => !/^\s*(?:ca|ca\[\]|cafile|strict-ssl|node-options)\s*=/.test(line));
  await writeFile(path.join(tree, 'root', '.npmrc'), kept.join('\n'), { mode: 0o600 });
}

export async function removeDebianTree(tree: string): Promise<void> {
  await rm(tree, { recursive: true, force: true, maxRetries: 5 });
}

export async function ensureIncusTree(): Promise<void> {
  const helpers = ['btrfs-progs', 'dnsmasq-base', 'nftables', 'iproute2'];
  const compressors = ['xz-utils', 'zstd', 'bzip2', 'e2fsprogs', 'squashfs-tools-ng'];
  await ensureTree(incusTree, 'trixie', ['incus-base', ...helpers, ...compressors]);
}

/** A tree as it is when new: made once, and never written afterwards. */
async function ensureTree(tree: string, suite: string, packages: readonly string[]): Promise<string> {
  if (existsSync(tree)) return tree;
  console.log(`installing ${suite} into ${tree}`);
  const unfinished = `${tree}.new`;
  await rm(unfinished, { recursive: true, force: true });
  await mkdir(unfinished, { recursive: true });
  await installDebian(suite, unfinished, ['ca-certificates']);
  await copyNetworkSettings(unfinished);
  await writeFile(path.join(unfinished, 'etc/dpkg/dpkg.cfg.d/unsafe-io'), 'force-unsafe-io\n');
  // No package starts its service.
  await writeFile(path.join(unfinished, 'usr/sbin/policy-rc.d'), '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  const get = `DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ${packages.join(' ')}`;
  const install = `apt-get update && ${get} && apt-get clean && rm /usr/sbin/policy-rc.d`;
  await runCommand('chroot', [unfinished, 'sh', '-c', install], { timeoutMs: installMs });
  await rename(unfinished, tree);
  return tree;
}

/** The smallest that there is, with some packages besides. */
export async function installDebian(
  suite: string,
  directory: string,
  packages: readonly string[],
): Promise<void> {
  const args = ['--variant=minbase', `--include=${packages.join()}`, suite, directory];
  await runCommand('debootstrap', [...args, await findPackageSource()], { timeoutMs: installMs });
}

/** Where this machine gets its own packages from. */
export async function findPackageSource(): Promise<string> {
  // Debian's cloud images name their source in a mirror list.
  const lists = await Array.fromAsync(glob(['/etc/apt/sources.list.d/*', '/etc/apt/mirrors/*']));
  const files = ['/etc/apt/sources.list', ...lists.toSorted()];
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8').catch(() => '')));
  const source = /^(?:URIs:\s+|deb(?: \[.*\])?\s+|(?=http))(\S+\/debian\/?)(?:\s|$)/m.exec(
    texts.join('\n'),
  )?.[1];
  if (source === undefined) throw new Error('/etc/apt names no source of Debian packages');
  return source;
}

/** How this machine reaches its package registries. */
export async function copyNetworkSettings(tree: string): Promise<void> {
  const files = ['/etc/resolv.conf', '/etc/hosts', '/etc/ssl/certs', '/usr/local/share/ca-certificates'];
  for (const file of files) {
    await cp(file, path.join(tree, file), { recursive: true, force: true, verbatimSymlinks: true });
  }
}
