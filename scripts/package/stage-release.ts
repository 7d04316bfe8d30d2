// A release has the layout of a checkout, so that programs find their files in one way: `src/base/release-root.ts`.
import { copyFile, cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { privilegeProbe } from '../../src/cli/doctor/probe-privileges.ts';
import { root } from '../root.ts';
import { formatSbom } from './format-sbom.ts';

/** Fills `release` from a tree that is set up, and from the directory of `buildPrograms`. */
export async function stageRelease(tree: string, programs: string, release: string): Promise<void> {
  await stagePortableFiles(tree, release);
  // Not hard links, because the release may be on another file system.
  await copyFile(path.join(programs, 'node'), path.join(release, 'node'));
  for (const name of await readdir(programs))
    if (/^muster-[a-z]+$/.test(name))
      await copyFile(path.join(programs, name), path.join(release, 'build', name));
}

/** A release without Node and the helpers. */
export async function stagePortableFiles(tree: string, release: string): Promise<void> {
  const app = await listReached(
    path.join(tree, 'build/app'),
    ['build/app/musterd.js', 'build/app/muster.js'].map((file) => path.join(tree, file)),
  );
  const page = await listReached(path.join(tree, 'build/web/assets'), [
    path.join(tree, 'build/web/index.html'),
  ]);
  const whole = ['crds', 'manifests/default'].map((directory) => path.join(tree, directory));
  for (const file of [...app, ...page, ...whole])
    await cp(file, path.join(release, path.relative(tree, file)), { recursive: true });
  // From this checkout, because `tree` may be an earlier release.
  await cp(path.join(root, privilegeProbe), path.join(release, privilegeProbe));

  await mkdir(path.join(release, 'build/bin'));
  for (const launcher of ['build/bin/muster', 'build/bin/musterd']) {
    const text = await readFile(path.join(tree, launcher), 'utf8');
    await writeFile(path.join(release, launcher), text.replace('node_modules/.bin/node', 'node'), {
      mode: 0o755,
    });
  }
  const manifest = { name: 'muster', version: await readVersionOf(tree), type: 'module' };
  await writeFile(path.join(release, 'package.json'), `${JSON.stringify(manifest)}\n`);
  await writeFile(path.join(release, 'sbom.cdx.json'), await formatSbom(tree, release));
}

export async function readVersionOf(tree: string): Promise<string> {
  const text = await readFile(path.join(tree, 'package.json'), 'utf8');
  return (JSON.parse(text) as { readonly version: string }).version; // our own file
}

/** The entries, and the files of the directory that they name, at once or by way of others: it also has those of earlier builds. */
async function listReached(directory: string, entries: readonly string[]): Promise<readonly string[]> {
  const names = new Set(await readdir(directory));
  const reached = new Set(entries);
  for (const file of reached) {
    if (!/\.(js|css|html)$/.test(file)) continue;
    const named = (await readFile(file, 'utf8')).match(/(?<![\w.-])[\w.-]+\.(?:js|css|txt)\b/g) ?? [];
    for (const name of named.flatMap((one) => [one, `${one}.gz`, `${one}.br`]))
      if (names.has(name)) reached.add(path.join(directory, name));
  }
  return [...reached];
}
