// A directory that any web server can serve to apt: pool/SUITE has the packages, dists/SUITE what is signed.
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, rename } from 'node:fs/promises';
import path from 'node:path';

import { runCommand, tryCommand } from '../lab/run-command.ts';

export interface Repository {
  readonly directory: string;
  /** As gpg's `--local-user` takes it. */
  readonly key: string;
  /** Of gpg, where it is not this process's. */
  readonly env?: NodeJS.ProcessEnv;
}

// The indexes are made beside those that are served, which stay if signing fails.
const indexScript = `
  cd "$1"
  suite=$2 key=$3 draft=dists/.$2
  rm -rf "$draft"
  for architecture in amd64 arm64; do
    index=$draft/main/binary-$architecture/Packages
    mkdir -p "\${index%/*}"
    apt-ftparchive --arch $architecture packages "pool/$suite" >"$index"
    gzip -9nk "$index"
  done
  set --
  for field in Origin=Muster Label=Muster "Suite=$suite" "Codename=$suite" Components=main 'Architectures=amd64 arm64'; do
    set -- "$@" -o "APT::FTPArchive::Release::$field"
  done
  apt-ftparchive "$@" release "$draft" | gpg --local-user "$key" --digest-algo SHA512 --clearsign >"$draft.signed"
  mv "$draft.signed" "$draft/InRelease"
  gpg --export "$key" >muster.gpg
  rm -rf "dists/$suite"
  mv "$draft" "dists/$suite"`;
// Somebody may have to type a passphrase.
const signMs = 600_000;

/** Adds the packages to those that it has, since a cluster is upgraded one release at a time; answers its suites. */
export async function writeRepository(
  packages: readonly string[],
  repository: Repository,
): Promise<readonly string[]> {
  const { directory, key, env = process.env } = repository;
  await needIndexer();
  if ((await tryCommand('gpg', ['--list-secret-keys', '--', key], { env })).code !== 0)
    throw new Error(`gpg has no secret key "${key}"; "gpg --list-secret-keys" shows those that it has`);
  for (const file of packages) await addToPool(file, directory);
  const suites = await readdir(path.join(directory, 'pool'));
  for (const suite of suites)
    await runCommand('bash', ['-euo', 'pipefail', '-c', indexScript, 'index', directory, suite, key], {
      env,
      timeoutMs: signMs,
    });
  return suites;
}

export async function needIndexer(): Promise<void> {
  await runCommand('apt-ftparchive', ['--version']).catch((cause: unknown) => {
    throw new Error('apt-ftparchive is missing: apt-get install apt-utils', { cause });
  });
}

async function addToPool(file: string, directory: string): Promise<void> {
  const suite = /~([a-z]+)_\w+\.deb$/.exec(file)?.[1];
  if (suite === undefined) throw new Error(`${file} is not named NAME_VERSION~SUITE_ARCHITECTURE.deb`);
  const target = path.join(directory, 'pool', suite, path.basename(file));
  if (existsSync(target)) {
    if ((await tryCommand('cmp', [file, target])).code === 0) return;
    // apt would not upgrade a host that has the first, and caches would serve it under the second one's checksum.
    throw new Error(
      `${target} is another build of this version: raise the version, or remove it if no host has it`,
    );
  }
  await mkdir(path.dirname(target), { recursive: true });
  await copyFile(file, `${target}.new`);
  await rename(`${target}.new`, target);
}
