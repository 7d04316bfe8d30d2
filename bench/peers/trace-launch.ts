import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { runCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { kubectlPath } from '../../test/support/cluster.ts';
import { startBenchCluster } from '../kit/bench-cluster.ts';
import { formatMarkdownTable } from '../kit/markdown-table.ts';
import { waitUntilSettled } from '../kit/wait-until-settled.ts';
import { MusterSystem } from '../systems/muster-system.ts';
import { namesOf, warmUp, type Launch } from '../systems/system.ts';

/** As far as it is read here. */
interface LogLine {
  readonly time: number;
  readonly ms?: number;
  readonly verb?: string;
  readonly path?: string;
  readonly code?: number;
  readonly program?: string;
}

interface Moment {
  readonly atMs: number;
  readonly tookMs?: number;
  readonly where: string;
  readonly what: string;
}

// Not the member that is asked and leads: that is the longer way, and the usual one.
const target = 'n2';
const restMs = 500;

/** The timeline of the median launch, from the logs of a cluster of its own that logs everything. */
export async function traceLaunch(launch: Launch, imageFile: string, isQuick: boolean): Promise<string> {
  const cluster = await startBenchCluster({
    name: 'btrace',
    members: 3,
    report: () => undefined,
    runArguments: ['--log-level', 'debug'],
  });
  await using muster = new MusterSystem(cluster);
  const leader = await waitUntilSettled(cluster);
  await muster.addPools();
  await muster.addImage(launch.image, imageFile);
  await warmUp(muster, launch);
  const { directory } = cluster.lab.spec;
  const env = {
    HOME: directory,
    KUBECONFIG: path.join(cluster.lab.member(1).dataDirectory, 'admin.kubeconfig'),
  };

  const trace = async (name: string) => {
    const devices = { root: { type: 'disk', disk: { path: '/', pool: launch.pool } } };
    const spec = { image: launch.image, devices, placement: { member: target } };
    const input = JSON.stringify({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      metadata: { name },
      spec,
    });
    await delay(restMs);
    const fromMs = Date.now();
    const [endedMs, addressMs] = await Promise.all([
      runCommand(kubectlPath, ['apply', '-f', '-'], { env, input }).then(Date.now),
      muster.waitForAddress(name).then(Date.now),
    ]);
    return { name, fromMs, endedMs, addressMs };
  };
  // It fills kubectl's cache of what the API serves.
  await trace('first');
  const traces = [];
  for (const name of namesOf('web', isQuick ? 3 : 9)) traces.push(await trace(name));
  // A write is logged after its watch event has gone out.
  await delay(restMs);
  const sorted = traces.toSorted((a, b) => a.addressMs - a.fromMs - (b.addressMs - b.fromMs));
  const { name, fromMs, endedMs, addressMs } = sorted[Math.floor(sorted.length / 2)] ?? assert.fail();
  const moments: readonly Moment[] = [
    { atMs: fromMs, tookMs: endedMs - fromMs, where: 'client', what: '`kubectl apply`' },
    ...(await Promise.all(cluster.members.map(readMoments))).flat(),
    { atMs: addressMs, where: 'client', what: 'a watch shows the address' },
  ];
  const rows = moments
    .filter(({ atMs }) => atMs >= fromMs && atMs <= addressMs)
    .toSorted((a, b) => a.atMs - b.atMs)
    .map(({ atMs, tookMs, where, what }) => [what, where, `${atMs - fromMs}`, `${tookMs ?? ''}`]);
  assert(
    rows.some(([what]) => what?.startsWith('POST')),
    "the members' logs do not show the request that created the instance",
  );
  return `The median of ${traces.length} launches, that of \`${name}\`. ${leader.name} leads, n1 is asked, and it runs on ${target}.

${formatMarkdownTable(['', 'where', 'begins at ms', 'takes ms'], rows)}`;
}

/** A line is written when its request or program has ended. It is recognized by its fields, because messages get reworded. */
async function readMoments({ name: where, logFile }: LabMember): Promise<readonly Moment[]> {
  const lines = (await readFile(logFile, 'utf8')).split('\n').filter((line) => /^\{.*\}$/.test(line));
  return lines.flatMap((text) => {
    const { time, ms = 0, verb, path: asked = '', code, program } = JSON.parse(text) as LogLine; // what musterd writes
    const span = { atMs: time - ms, tookMs: ms, where };
    if (program !== undefined) return { ...span, what: `runs \`${program}\`` };
    if (verb === undefined || code === undefined) return [];
    const object = asked.replace(/^\/apis?\/(muster\.dev\/)?v\w+\/(namespaces\/default\/)?/, '');
    return { ...span, what: `${verb} \`${object}\`: ${code}` };
  });
}
