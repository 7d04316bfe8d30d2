import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { buildCommandPages } from './generate/build-command-pages.ts';
import { buildDecisionIndex } from './generate/build-decision-index.ts';
import { buildKindPages } from './generate/build-kind-pages.ts';
import { buildKustomizeConfig } from './generate/build-kustomize-config.ts';
import { buildMarksModule, buildMarksPage, parseMarks } from './generate/build-marks.ts';
import { buildModules, findStaleModules, readKinds } from './generate/build-modules.ts';
import { buildOwnWritesModule, buildOwnWritesPage, parseOwnWrites } from './generate/build-own-writes.ts';
import { buildProfile } from './generate/build-profile.ts';
import { buildReferencesModule, listReferenceFields } from './generate/build-references-module.ts';
import { buildRemovalRulesModule } from './generate/build-removal-rules-module.ts';
import { buildSchemas } from './generate/build-schemas.ts';
import { root } from './root.ts';

const isChecking = process.argv.includes('--check');
const keep = isChecking ? check : write;
const read = (file: string): Promise<string> => readFile(join(root, file), 'utf8');
await keepPart('crds/profile.yaml', async (text) => buildProfile(await read('crds/instance.yaml'), text));
const kinds = await readKinds(join(root, 'crds'));
const marks = parseMarks(await read('src/api/marks/marks.yaml'));
const modules = await buildModules(kinds);
modules.set('marks.ts', buildMarksModule(marks));
modules.set('references.ts', buildReferencesModule(kinds));
modules.set('removal-rules.ts', buildRemovalRulesModule(kinds));
const ownWrites = parseOwnWrites(await read('src/api/declared/writes.yaml'), listReferenceFields(kinds));
modules.set('own-writes.ts', buildOwnWritesModule(ownWrites));
await keep('src/api/generated', modules);
await keepPart('docs/reference/who-writes-what.md', (text) => buildOwnWritesPage(ownWrites, text));
await keepPart('docs/reference/labels-and-annotations.md', (text) => buildMarksPage(marks, text));
await keepPart('docs/adr/index.md', () => buildDecisionIndex(join(root, 'docs/adr')));
await keepPart('clients/kustomize.yaml', () => Promise.resolve(buildKustomizeConfig(kinds)));
await keep('clients/schemas', buildSchemas(kinds));
await keep('docs/reference/kinds', buildKindPages(kinds));
// Not before: the programs import what was just written.
const muster = await import('../src/cli/program/build-program.ts');
const musterd = await import('../src/daemon/build-program.ts');
await keep('docs/reference/commands', buildCommandPages(muster.buildProgram(), musterd.buildProgram()));

/** For a file of which only a part is generated, or whose neighbors are not. */
async function keepPart(file: string, update: (text: string) => Promise<string>): Promise<void> {
  const before = await read(file);
  const after = await update(before);
  if (after === before) return;
  if (!isChecking) return writeFile(join(root, file), after);
  console.error(`${file} is stale; run \`npm run generate\` and commit the result`);
  process.exitCode = 1;
}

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
