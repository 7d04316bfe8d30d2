import { existsSync } from 'node:fs';
import { glob, readFile } from 'node:fs/promises';
import path from 'node:path';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** Returns the directories of the npm packages that the programs and the web page of a release contain. */
export async function listBundled(tree: string, release: string): Promise<readonly string[]> {
  return [...new Set([...(await listInPrograms(tree, release)), ...(await listInPage(tree))])].toSorted();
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

export async function readManifest(directory: string): Promise<Manifest> {
  return JSON.parse(await readFile(path.join(directory, 'package.json'), 'utf8')) as Manifest; // npm has checked it
}
