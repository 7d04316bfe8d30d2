import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { buildCommandPages } from './generate/build-command-pages.ts';
import { buildKindPages } from './generate/build-kind-pages.ts';
import { buildModules, findStaleModules, readKinds } from './generate/build-modules.ts';
import { buildSchemas } from './generate/build-schemas.ts';
import { root } from './root.ts';

const kinds = await readKinds(join(root, 'crds'));
const keep = process.argv.includes('--check') ? check : write;
await keep('src/api/generated', await buildModules(kinds));
await keep('clients/schemas', buildSchemas(kinds));
await keep('docs/reference/kinds', buildKindPages(kinds));
// Not before: the programs import what was just written.
const muster = await import('../src/cli/program/build-program.ts');
const musterd = await import('../src/daemon/build-program.ts');
await keep('docs/reference/commands', buildCommandPages(muster.buildProgram(), musterd.buildProgram()));

async function write(name: string, files: ReadonlyMap<string, string>): Promise<void> {
  const directory = join(root, name);
  await mkdir(directory, { recursive: true });
  const stale = (await readdir(directory)).filter((file) => !files.has(file));
  await Promise.all(stale.map((file) => rm(join(directory, file))));
  await Promise.all(
    [...files].map(async ([file, text]) => {
      // A file that is touched would make the bundle look old.
      const target = join(directory, file);
      if ((await readFile(target, 'utf8').catch(() => '')) !== text) await writeFile(target, text);
    }),
  );
  console.log(`wrote ${files.size} files to ${name}`);
}

async function check(name: string, files: ReadonlyMap<string, string>): Promise<void> {
  const problems = await findStaleModules(files, join(root, name));
  for (const problem of problems) console.error(`${name}: ${problem}`);
  if (problems.length === 0) return;
  console.error('run `npm run generate` and commit the result');
  process.exitCode = 1;
}
