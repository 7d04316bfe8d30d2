import assert from 'node:assert/strict';

import {
  findProcessesIn,
  findProcessesOf,
  waitUntilGone,
  sendSignal,
} from '../../../scripts/lab/processes.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, members } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { applyImage, buildInstance } from './instances.ts';

export const healingWaitMs = 120_000;

/** With the shortest thresholds that a cluster takes; healing waits for the longer of the two. */
export async function turnHealingOn(cluster: TestCluster): Promise<void> {
  await applyImage(cluster);
  await runMuster(cluster, ['cluster', 'set', 'cluster.offline_threshold=11', 'cluster.healing_threshold=1']);
}

/** It begins on that member, and is not tied to it. */
export async function launchHealable(cluster: TestCluster, name: string, member: string): Promise<void> {
  await cluster.apply(buildInstance(name, { healing: 'recreate', placement: { member } }));
  await untilHeld(cluster, name, (on) => on === member);
  await cluster.apply(buildInstance(name, { healing: 'recreate' }));
}

/** Until it is ready on such a member, which holds its lease. */
export function untilHeld(
  cluster: TestCluster,
  name: string,
  isRight: (member: string) => boolean,
  asked = 1,
): Promise<Instance> {
  return eventually(`${name} ready under a lease`, healingWaitMs, async () => {
    const instance = await cluster.get(instances, name, { member: asked });
    const { member = '', epoch, runLease } = instance.status ?? {};
    assert(isRight(member) && isTrue(instance.status, 'Ready'), JSON.stringify(instance.status));
    assert.deepEqual(runLease, { epoch, heldBy: 'Guard' });
    return instance;
  });
}

/** `want` is matched with "State: message". */
export function untilHealing(cluster: TestCluster, member: string, want: RegExp): Promise<void> {
  return eventually(`${want.source} of ${member}`, healingWaitMs, async () => {
    const { state = '', message = '' } = (await cluster.get(members, member)).status?.healing ?? {};
    assert.match(`${state}: ${message}`, want);
  });
}

export function runsOf({ runs }: TestCluster, name: string) {
  return runs.list().filter((run) => run.name === `default_${name}`);
}

export function runningOn({ runs }: TestCluster, name: string): readonly string[] {
  return runs
    .listRunning()
    .filter((run) => run.name === `default_${name}`)
    .map(({ member }) => member);
}

/** Kills musterd and its instances at once, as a power failure would. */
export async function killHost(member: LabMember): Promise<void> {
  const all = await Promise.all([findProcessesIn(member.namespace), findProcessesOf(member.dataDirectory)]);
  for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
    for (const one of all.flat()) await sendSignal(one, signal);
  for (const one of all.flat())
    assert(await waitUntilGone(one, 20_000), `process ${one.pid} is still running`);
}
