import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { createDemoLab, demoDirectory } from '../../../scripts/demo/demo-lab.ts';
import { musterdProgram, musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { root } from '../../../scripts/root.ts';
import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import { kubectlPath, startTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { pageNeeds } from './page-needs.ts';
import { parsePage, type Page } from './parse-page.ts';
import { runPage } from './run-page.ts';
import { describeHost, type Stage } from './stage.ts';

const membersPattern = /^(\d) members$/;
// An editor that changes nothing, and a browser that shows nothing.
const idlePrograms = { EDITOR: 'true', VISUAL: 'true', BROWSER: 'true' };
const report = process.env['MUSTER_SHOW_STEPS'] === undefined ? undefined : console.log;

/** Runs a page on a new cluster, of one member unless it needs more. `MUSTER_SHOW_STEPS=1` prints each command. */
export async function tryPage(file: string, lab: Pick<TestClusterOptions, 'name'>): Promise<void> {
  const page = parsePage(file, await readFile(path.join(root, file), 'utf8'));
  await (page.needs.includes('the demo') ? tryInCheckout(page) : tryOnCluster(page, lab));
}

async function tryOnCluster(page: Page, lab: Pick<TestClusterOptions, 'name'>): Promise<void> {
  const members = Math.max(1, ...page.needs.map((need) => Number(membersPattern.exec(need)?.[1] ?? 0)));
  const providers = page.needs
    .filter((need) => !membersPattern.test(need))
    .map((need) => findNeed(page.file, need));

  await using lasting = new AsyncDisposableStack();
  await using started = new AsyncDisposableStack();
  const cluster = await startTestCluster({ ...lab, members });
  started.defer(() => cluster.remove());
  try {
    const stage: Stage = { cluster, started, lasting, ...(await furnishPrompt(cluster)) };
    for (const provide of providers) await provide(stage);
    const PATH = [...stage.programDirectories, path.dirname(kubectlPath), process.env['PATH']].join(':');
    const env = { ...cluster.kubectlEnv, ...idlePrograms, ...stage.variables, PATH };
    await runPage(page, { directory: stage.directory, env, places: stage.places }, report);
  } catch (error) {
    await cluster.printLogs();
    throw error;
  }
}

/** The page makes its cluster itself, by `npm start`. */
async function tryInCheckout(page: Page): Promise<void> {
  assert(
    !existsSync(demoDirectory),
    `${page.file} would change your demo; remove it: npm run stop -- --purge`,
  );
  const home = path.join(root, 'build', 'reader');
  const steps = [{ line: 0, command: `cd ${quoteForShell(root)}`, isEndless: false }, ...page.steps];
  try {
    await runPage({ ...page, steps }, { directory: home, env: { ...process.env, ...idlePrograms } }, report);
  } finally {
    await createDemoLab().purge();
    for (const left of [demoDirectory, home, `${home}.state`])
      await rm(left, { recursive: true, force: true });
  }
}

function findNeed(file: string, need: string): (stage: Stage) => Promise<void> {
  const provide = pageNeeds.get(need);
  if (provide !== undefined) return provide;
  throw new Error(`${file} needs "${need}"; available: N members, ${[...pageNeeds.keys()].join(', ')}`);
}

async function furnishPrompt({ directory, lab }: TestCluster) {
  const reader = path.join(directory, 'reader');
  const bin = path.join(directory, 'bin');
  await Promise.all([mkdir(reader), mkdir(bin)]);
  // The bundles may be older than the sources.
  const programs = {
    muster: musterProgram(),
    musterd: musterdProgram(),
    member: [process.execPath, path.join(import.meta.dirname, 'member.ts'), JSON.stringify(lab.spec)],
  };
  for (const [name, words] of Object.entries(programs)) {
    const script = `#!/bin/sh\nexec ${words.map(quoteForShell).join(' ')} "$@"\n`;
    await writeFile(path.join(bin, name), script, { mode: 0o755 });
  }
  const places = new Map((await lab.listMembers()).map((member) => [member.name, describeHost(member)]));
  places.set('here', { ...describeHost(lab.member(1)), launcher: [] });
  const variables = { BUSYBOX_IMAGE: path.join(root, 'build', 'images', 'busybox.tar.xz') };
  return { directory: reader, programDirectories: [bin], variables, places };
}
