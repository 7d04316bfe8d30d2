// One archive for a host that reaches no mirror: our packages, all that they need, and a script that hands them to apt.
import { copyFile, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import path from 'node:path';

import { ensureBase, runOnStack } from '../lab/debian-layers.ts';
import { runCommand } from '../lab/run-command.ts';
import { root } from '../root.ts';
import type { Packages } from './build-packages.ts';
import { listRecommended } from './relations.ts';
import type { Target } from './target.ts';
import { needIndexer } from './write-repository.ts';

// As if nothing were installed: nobody knows what the host has.
const downloadScript = `
  architecture=$1
  shift
  mkdir -p /tmp/lists/partial partial
  apt="apt-get -o APT::Architecture=$architecture -o APT::Architectures=$architecture -o APT::Sandbox::User=root
    -o Dir::State::Lists=/tmp/lists -o Dir::State::status=/dev/null -o Dir::Cache::Archives=/mnt"
  $apt update --error-on=any
  $apt install -y --download-only --no-install-recommends ./*.deb "$@"
  rm -r partial lock`;

// apt writes the colon of an epoch as %3a, and would read that in a file's name as a colon.
const packScript = `
  cd "$1/$2/packages"
  for file in *%3a*; do [ ! -e "$file" ] || mv "$file" "$(echo "$file" | sed 's/_[0-9]*%3a/_/')"; done
  apt-ftparchive packages . >Packages
  tar --create --owner=0 --group=0 --mode=a+rX --file "$1/bundle.tar" -C "$1" "$2"`;

/** Beside the packages; answers the file. A small one has neither `muster-cloud` nor what is only recommended. */
export async function writeBundle(
  packages: Packages,
  target: Target,
  { isSmall }: { readonly isSmall: boolean },
): Promise<string> {
  await needIndexer();
  const { suite, architecture, mirror } = target;
  const file = packages.muster.replace(/\.deb$/, '.tar');
  const work = await mkdtemp(path.join(path.dirname(file), '.bundle-'));
  const name = 'muster-bundle';
  const directory = path.join(work, name, 'packages');
  try {
    await mkdir(directory, { recursive: true });
    for (const own of isSmall ? [packages.muster] : [packages.muster, packages.cloud])
      await copyFile(own, path.join(directory, path.basename(own)));
    await copyFile(path.join(root, 'packaging', 'install-bundle'), path.join(work, name, 'install'));
    const args = [architecture, ...(isSmall ? [] : listRecommended(suite, architecture))];
    await runOnStack(await ensureBase(suite, mirror), downloadScript, { shared: directory, args });
    await runCommand('sh', ['-euc', packScript, 'pack', work, name], { timeoutMs: 600_000 });
    await rename(path.join(work, 'bundle.tar'), file);
    return file;
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}
