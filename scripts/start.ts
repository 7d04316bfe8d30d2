import path from 'node:path';
import { parseArgs } from 'node:util';

import { describeError } from '../src/base/describe-error.ts';
import { createClusterApi } from '../src/runtime/create-cluster-api.ts';
import { readKubeconfig } from '../src/membership/client/read-kubeconfig.ts';
import {
  createDemoLab,
  linkLxdDirectory,
  linkManifests,
  provideImage,
  provideLxcfs,
} from './demo/demo-lab.ts';
import { readDemoObjects } from './demo/demo-objects.ts';
import type { DemoTargets } from './demo/demo-state.ts';
import { kubeconfigPath, writeKubeconfig } from './demo/kubeconfig.ts';
import { showEvents } from './demo/show-events.ts';
import { formatSummary } from './demo/summary.ts';
import { waitUntilPrepared, waitUntilReady } from './demo/wait-until-ready.ts';
import type { Lab } from './lab/lab.ts';
import { maxDemoMembers } from './lab/spec.ts';
import { root } from './root.ts';

const votersFromThreeMembersOn = 3;
const usage = `Usage: npm start -- [--members N] [--detach]
  --members N   how many members, 1 to ${maxDemoMembers} (default: 3, or the size of the existing cluster)
  --detach      leave the cluster running; stop it with: npm run stop`;

function readOptions(): { readonly members: number | undefined; readonly detach: boolean } {
  const { values } = parseArgs({
    options: { members: { type: 'string' }, detach: { type: 'boolean' }, help: { type: 'boolean' } },
  });
  if (values.help === true) throw new UsageError(usage);
  const members = values.members === undefined ? undefined : Number(values.members);
  if (members !== undefined && !(Number.isInteger(members) && members >= 1 && members <= maxDemoMembers)) {
    throw new UsageError(
      `--members must be a number from 1 to ${maxDemoMembers}, not "${String(values.members)}"`,
    );
  }
  return { members, detach: values.detach ?? false };
}

class UsageError extends Error {}

function say(line: string): void {
  console.log(line);
}

/** More members than asked for are kept: leaving the cluster is a decision, not a side effect of a start. */
async function chooseMemberCount(lab: Lab, asked: number | undefined): Promise<number> {
  const existing = (await lab.listMembers()).length;
  if (asked !== undefined && existing > asked) {
    throw new UsageError(
      `the cluster in .muster/ has ${existing} members, and --members ${asked} would leave some stopped; ` +
        `start it with --members ${existing}, or remove it with: npm run stop -- --purge`,
    );
  }
  return asked ?? Math.max(existing, 3);
}

function onInterrupt(): AbortSignal {
  const controller = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(name, () => controller.abort());
  return controller.signal;
}

async function main(): Promise<void> {
  if (process.getuid?.() !== 0)
    throw new UsageError('network namespaces and containers need root: sudo npm start');
  const options = readOptions();
  const lab = createDemoLab();
  const count = await chooseMemberCount(lab, options.members);
  const interrupted = onInterrupt();

  say(`Starting ${count} member${count === 1 ? '' : 's'}, each in its own network namespace`);
  await provideLxcfs(lab).catch((error: unknown) => {
    say(`  containers will show the host's memory, CPUs and uptime: ${describeError(error)}`);
  });
  await lab.up(count, {
    report: (line) => say(`  ${line}`),
    prepare: (member) => provideImage(member.dataDirectory),
  });
  const members = await lab.listMembers();
  await writeKubeconfig(members);
  if (members[0] !== undefined) await linkLxdDirectory(members[0].dataDirectory);
  const clusterApi = createClusterApi(readKubeconfig(kubeconfigPath));
  try {
    const wanted: DemoTargets = {
      members: count,
      voters: count < votersFromThreeMembersOn ? 1 : votersFromThreeMembersOn,
      replicas: Math.min(count, 3),
      objects: await readDemoObjects(path.join(root, 'manifests', 'demo')),
    };
    await waitUntilPrepared(clusterApi, count, (line) => say(`  ${line}`), interrupted);
    say('  the storage pool and network are ready on every member');
    await linkManifests();
    const state = await waitUntilReady(clusterApi, wanted, (line) => say(`  ${line}`), interrupted);
    say(`\n${formatSummary(state)}`);
    if (options.detach) {
      say('\nThe cluster keeps running. Stop it with: npm run stop');
      return;
    }
    await showEvents(clusterApi, interrupted);
  } catch (error) {
    if (!interrupted.aborted) {
      const logs = members.map(({ logFile }) => path.relative(process.cwd(), logFile)).join(', ');
      say(`\nThe members keep running; "npm run stop" stops them. Their logs: ${logs}`);
      throw error;
    }
  } finally {
    await clusterApi.close();
  }
  say('\nStopping instances and members');
  await lab.down();
  say('Stopped. The data is in .muster/; "npm start" resumes, "npm run stop -- --purge" removes it.');
}

try {
  await main();
} catch (error) {
  console.error(`start: ${describeError(error)}`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
