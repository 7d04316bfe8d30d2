import path from 'node:path';

import { describeError } from '../src/base/describe-error.ts';
import { UsageError } from '../src/base/usage-error.ts';
import { findMissingPrivileges } from '../src/cli/doctor/probe-privileges.ts';
import { createClusterApi } from '../src/runtime/create-cluster-api.ts';
import { readKubeconfig } from '../src/membership/client/read-kubeconfig.ts';
import { chooseMode, type DemoMode } from './demo/choose-mode.ts';
import {
  createDemoLab,
  linkLxdDirectory,
  linkManifests,
  provideImage,
  provideLxcfs,
  findDemoMode,
  prepareSimulation,
} from './demo/demo-lab.ts';
import { readDemoObjects } from './demo/demo-objects.ts';
import type { DemoTargets } from './demo/demo-state.ts';
import { kubeconfigPath, writeKubeconfig } from './demo/kubeconfig.ts';
import { showEvents } from './demo/show-events.ts';
import { formatSummary } from './demo/summary.ts';
import { waitUntilPrepared, waitUntilReady } from './demo/wait-until-ready.ts';
import type { Lab } from './lab/lab.ts';
import { maxDemoMembers } from './lab/spec.ts';
import { readFlags } from './read-flags.ts';
import { root } from './root.ts';

const votersFromThreeMembersOn = 3;

interface Options {
  readonly members: number | undefined;
  readonly detach: boolean;
  readonly mode: DemoMode | undefined;
}

/** `scripts/start` has the help text. */
function readOptions(): Options {
  const values = readFlags({
    members: { type: 'string' },
    detach: { type: 'boolean' },
    simulate: { type: 'boolean' },
    real: { type: 'boolean' },
  });
  const members = values.members === undefined ? undefined : Number(values.members);
  if (members !== undefined && !(Number.isInteger(members) && members >= 1 && members <= maxDemoMembers)) {
    throw new UsageError(
      `--members must be a number from 1 to ${maxDemoMembers}, not "${String(values.members)}"`,
    );
  }
  const mode = values.simulate === true ? 'simulated' : values.real === true ? 'real' : undefined;
  return { members, mode, detach: values.detach ?? false };
}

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

async function prepareMode(requested: DemoMode | undefined): Promise<DemoMode> {
  const existing = findDemoMode();
  const missingPrivileges = await findMissingPrivileges();
  const mode = chooseMode({ requested, existing, missingPrivileges });
  if (requested === undefined && missingPrivileges.length > 0)
    say(`Real containers cannot run: this process lacks ${missingPrivileges.join('; ')}.`);
  if (existing === undefined && mode === 'simulated') await prepareSimulation();
  return mode;
}

async function main(): Promise<void> {
  const options = readOptions();
  const mode = await prepareMode(options.mode);
  const lab = createDemoLab();
  const count = await chooseMemberCount(lab, options.members);
  const interrupted = onInterrupt();

  const where =
    mode === 'real' ? 'each in its own network namespace' : 'on loopback, with simulated instances';
  say(`Starting ${count} member${count === 1 ? '' : 's'}, ${where}`);
  if (mode === 'real')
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
