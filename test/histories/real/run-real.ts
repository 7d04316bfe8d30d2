import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { musterdProgram } from '../../../scripts/lab/musterd-program.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { images, networks } from '../../../src/api/generated/resources.ts';
import { startTestCluster, type TestCluster } from '../../support/cluster.ts';
import { findOverlaps } from '../../support/runs/find-overlaps.ts';
import { startGitServer } from '../../support/servers/git-server.ts';
import { waitUntil } from '../../support/wait-until.ts';
import type { Actions, History } from '../history/action.ts';
import { runHistory, type Verdict } from '../history/run-history.ts';
import { Run } from '../history/run.ts';
import { setScene } from '../set-scene.ts';
import { members } from '../world.ts';
import { provideListeningImage } from './listening-image.ts';
import { mountingPools } from './pool-disks.ts';
import { RealWorld } from './real-world.ts';

const sceneMs = 120_000;

/** Runs a history on three fresh members, and removes them. Their logs stay in `logDirectory`, if one is given. */
export async function runReal(actions: Actions, history: History, logDirectory?: string): Promise<Verdict> {
  await using stack = new AsyncDisposableStack();
  const levels = new Map<string, number>();
  const program = musterdProgram();
  const cluster = await startTestCluster({
    name: 'explore',
    members: members.length,
    runtime: (member) => ({
      program,
      launcher: mountingPools(member),
      environment: { MUSTER_ARTIFICIAL_FEATURE_LEVEL: `${levels.get(member.name) ?? ''}` },
    }),
  });
  stack.defer(() => removeCluster(cluster));
  const git = stack.use(await startGitServer({ host: `${describeNetwork(cluster.lab.spec)}.1` }));
  const logs = logDirectory ?? path.join(cluster.directory, 'logs');
  await mkdir(logs, { recursive: true });
  const world = stack.use(new RealWorld(cluster, await git.create('shop'), logs, levels));
  await world.open();
  await setScene(new Run(world), [await provideListeningImage(cluster.lab.member(1))], 'incremental');
  const { observer } = world;
  await waitUntil(() => {
    for (const one of [observer.get(images, 'busybox'), observer.get(networks, 'net')])
      assert(isTrue(one?.status, 'Ready'), JSON.stringify(one?.status));
  }, sceneMs);
  return await runHistory(world, actions, history);
}

/** The removal ends by failing for an instance that ran twice, which the verdict already reports. */
async function removeCluster(cluster: TestCluster): Promise<void> {
  const hasRunTwice = findOverlaps(cluster.runs.list()).length > 0;
  await cluster.remove().catch((error: unknown) => {
    if (!hasRunTwice) throw error;
  });
}
