// What differs from one target to the next: the helpers, compiled against the libraries of the suite, and Node.
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { ensureBase, ensureLayer, runOnStack, type Stack } from '../lab/debian-layers.ts';
import { runCommand } from '../lab/run-command.ts';
import { npmScript, root } from '../root.ts';
import { buildLibraries } from './relations.ts';
import { describeArchitecture, type Target } from './target.ts';

export interface Programs {
  /** Has `node` and `muster-*`. */
  readonly directory: string;
  /** The packages of the libraries that they load, for `Depends`. */
  readonly libraries: string;
  /** The source of the C library that some of them contain, for `Built-Using`. */
  readonly builtUsing: string;
}

// Without -Werror: what a newer compiler has to say should not keep its suite from having a package.
const buildScript = `
  folder=$1
  export DEB_HOST_ARCH=$2 DEB_BUILD_MAINT_OPTIONS=hardening=+all
  flags=$(for name in CPPFLAGS CFLAGS LDFLAGS; do dpkg-buildflags --get $name; done)
  sh scripts/compile-helpers "$folder" "$3-gcc" $flags -s
  cd "$folder"
  [ ! -s libraries ] || [ -n "$(find node muster-* -newer libraries)" ] || exit 0
  mkdir -p debian
  : >debian/control
  dpkg-query -W -f '\${source:Package} (= \${source:Version})' "libc6-dev:$2" >built-using
  dpkg-shlibdeps -O node muster-* >libraries`;

/** Installs the target's compiler and libraries into a layer on its Debian system. */
export async function ensureCompiler(target: Target): Promise<Stack> {
  const { suite, architecture, mirror } = target;
  const { triplet, isOwn } = describeArchitecture(target);
  const foreign = [...buildLibraries, 'libstdc++6'].map((name) => `${name}:${architecture}`);
  const tools = isOwn ? ['gcc', ...buildLibraries] : [`gcc-${triplet.replace('_', '-')}`, ...foreign];
  return ensureLayer(await ensureBase(suite, mirror), [...tools, 'dpkg-dev']);
}

/** Does only what has not been done since the sources in `tree` changed. */
export async function buildPrograms(tree: string, target: Target): Promise<Programs> {
  const { suite, architecture } = target;
  const { triplet } = describeArchitecture(target);
  const relative = path.join('build', 'targets', `${suite}-${architecture}`);
  const directory = path.join(tree, relative);
  await mkdir(directory, { recursive: true });
  await placeNode(target, directory);

  const stack = await ensureCompiler(target);
  await runOnStack(stack, buildScript, { shared: tree, args: [relative, architecture, triplet] });

  const read = async (name: string) => (await readFile(path.join(directory, name), 'utf8')).trim();
  const found = (await read('libraries')).replace('shlibs:Depends=', '');
  return { directory, libraries: found, builtUsing: await read('built-using') };
}

/** The one that package-lock.json names: npm installs only that of this machine. */
async function placeNode(target: Target, directory: string): Promise<void> {
  const { node, isOwn } = describeArchitecture(target);
  const name = `node-linux-${node}`;
  const lock = JSON.parse(await readFile(path.join(root, 'package-lock.json'), 'utf8')) as Lock; // npm's own file
  const { version = '', integrity = '' } = lock.packages[`node_modules/${name}`] ?? {};
  const stamp = path.join(directory, 'node-version');
  if (existsSync(stamp) && (await readFile(stamp, 'utf8')) === version) return;

  if (isOwn) await runCommand('cp', [path.join(root, 'node_modules', name, 'bin', 'node'), directory]);
  else {
    const words = [npmScript, 'pack', '--json', '--pack-destination', directory, `${name}@${version}`];
    const [packed] = JSON.parse(await runCommand('sh', words, { timeoutMs: 600_000 })) as Packed[]; // as npm documents it
    if (packed?.integrity !== integrity) throw new Error(`${name} is not what package-lock.json says`);
    const archive = path.join(directory, packed.filename);
    await runCommand('tar', ['-xmzf', archive, '-C', directory, '--strip-components=2', 'package/bin/node']);
    await rm(archive);
  }
  await writeFile(stamp, version);
}

interface Lock {
  readonly packages: Readonly<Record<string, { readonly version?: string; readonly integrity?: string }>>;
}

interface Packed {
  readonly filename: string;
  readonly integrity: string;
}
