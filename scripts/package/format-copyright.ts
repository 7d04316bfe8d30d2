// Whose work is in the package, with the licence of each in its own words.
import { existsSync } from 'node:fs';
import { glob, readdir, readFile } from 'node:fs/promises';
import path from 'node:path';

import { root } from '../root.ts';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
}

export const ownCopyright = `Muster
Copyright: the authors of Muster
License: Apache-2.0, whose text is in /usr/share/common-licenses/Apache-2.0
`;

const preface = `${ownCopyright}
muster-guest and muster-launch contain the GNU C Library, copyright the Free Software Foundation, Inc., under the licence in
/usr/share/common-licenses/LGPL-2.1. The field Built-Using of this package names its source.

The programs and the web page contain what follows.
`;

export async function formatCopyright(tree: string, release: string): Promise<string> {
  const node = path.join(root, 'node_modules', `node-linux-${process.arch}`);
  const directories = new Set([node, ...(await listInPrograms(tree, release)), ...(await listInPage(tree))]);
  const notices = await Promise.all([...directories].toSorted().map(formatNotice));
  return [preface, ...new Set(notices)].join(`\n${'-'.repeat(78)}\n`);
}

/** The source map of each file in the release names its sources. */
async function listInPrograms(tree: string, release: string): Promise<readonly string[]> {
  const app = path.join(tree, 'build/app');
  const directories: string[] = [];
  for await (const file of glob('*.js', { cwd: path.join(release, 'build/app') })) {
    const text = await readFile(path.join(app, `${file}.map`), 'utf8');
    const { sources } = JSON.parse(text) as { readonly sources: readonly string[] }; // esbuild's own file
    for (const source of sources) {
      const [directory] = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(source) ?? [];
      if (directory !== undefined) directories.push(path.join(app, directory));
    }
  }
  return directories;
}

/** Its bundle has no comments: what its sources import, and all that those depend on. */
async function listInPage(tree: string): Promise<readonly string[]> {
  const names = new Set<string>();
  for await (const file of glob(path.join(tree, 'web/**/*.{ts,tsx}'))) {
    const imports = (await readFile(file, 'utf8')).matchAll(
      /(?:from |import\(?\s?)'((?:@[\w-]+\/)?\w[\w-]*)['/]/g,
    );
    for (const [, name = ''] of imports) names.add(name);
  }
  const directoryOf = (name: string) => path.join(tree, 'node_modules', name);
  for (const name of names) {
    if (!existsSync(directoryOf(name))) names.delete(name);
    else
      for (const next of Object.keys((await readManifest(directoryOf(name))).dependencies ?? {}))
        names.add(next);
  }
  return [...names].map(directoryOf);
}

async function formatNotice(directory: string): Promise<string> {
  const { name, version, license = 'see below' } = await readManifest(directory);
  const files = (await readdir(directory)).filter((file) => /^(licen[sc]e|copying|notice)/i.test(file));
  const texts = await Promise.all(files.map((file) => readFile(path.join(directory, file), 'utf8')));
  return [`${name} ${version}\nLicense: ${license}\n`, ...texts].join('\n').replaceAll('\r', '');
}

async function readManifest(directory: string): Promise<Manifest> {
  return JSON.parse(await readFile(path.join(directory, 'package.json'), 'utf8')) as Manifest; // npm has checked it
}
