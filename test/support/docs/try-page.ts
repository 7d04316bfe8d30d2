import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { kubectlPath, startTestCluster, type TestClusterOptions } from '../cluster.ts';
import { pageNeeds, type Stage } from './page-needs.ts';
import { parsePage } from './parse-page.ts';
import { runPage } from './run-page.ts';

const root = path.join(import.meta.dirname, '../../..');
const membersPattern = /^(\d) members$/;

/** Runs a page on a new cluster, of one member unless it needs more. `MUSTER_SHOW_STEPS=1` prints each command. */
export async function tryPage(file: string, lab: Pick<TestClusterOptions, 'name' | 'subnet'>): Promise<void> {
  const page = parsePage(file, await readFile(path.join(root, file), 'utf8'));
  const members = Math.max(1, ...page.needs.map((need) => Number(membersPattern.exec(need)?.[1] ?? 0)));
  const providers = page.needs
    .filter((need) => !membersPattern.test(need))
    .map((need) => findNeed(file, need));

  await using started = new AsyncDisposableStack();
  const cluster = await startTestCluster({ ...lab, members });
  started.defer(() => cluster.remove());
  const stage = { cluster, started, programFolders: [await writeMuster(cluster.directory)] };
  try {
    for (const provide of providers) await provide(stage);
    const folders = [...stage.programFolders, path.dirname(kubectlPath), process.env['PATH']];
    // An editor that changes nothing.
    const env = { ...cluster.kubectlEnv, PATH: folders.join(':'), EDITOR: 'true', VISUAL: 'true' };
    const report = process.env['MUSTER_SHOW_STEPS'] === undefined ? undefined : console.log;
    await runPage(page, { directory: path.join(cluster.directory, 'reader'), env }, report);
  } catch (error) {
    await cluster.printLogs();
    throw error;
  }
}

function findNeed(file: string, need: string): (stage: Stage) => Promise<void> {
  const provide = pageNeeds.get(need);
  if (provide !== undefined) return provide;
  throw new Error(`${file} needs "${need}"; there are: N members, ${[...pageNeeds.keys()].join(', ')}`);
}

/** The bundle may be older than the sources. Answers the folder. */
async function writeMuster(directory: string): Promise<string> {
  const folder = path.join(directory, 'bin');
  const words = musterProgram().map((word) => `'${word}'`);
  await mkdir(folder);
  await writeFile(path.join(folder, 'muster'), `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`, { mode: 0o755 });
  return folder;
}
