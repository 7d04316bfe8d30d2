import assert from 'node:assert/strict';
import { glob, readFile, writeFile } from 'node:fs/promises';
import { stopInstances } from '../../../scripts/lab/host-leftovers.ts';
import { instances, snapshots, transfers } from '../../../src/api/generated/resources.ts';
import { readBootId } from '../../../src/hostagent/exec/process-identity.ts';
import type { TestCluster } from '../cluster.ts';
import type { LinkedClusters } from '../clusters/linked-clusters.ts';
import { eventually } from '../eventually.ts';

/** Gives the other cluster a ready-made role in the namespace `default`. */
export async function letIn(cluster: TestCluster, link: string, role = 'muster:link-peer'): Promise<void> {
  await cluster.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace: 'default', name: `${link}-${role.replace('muster:', '')}` },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: `system:link:${link}` }],
  });
}

/** Waits until the instances of the namespace are just these, in these states. */
export function untilStates(cluster: TestCluster, states: Readonly<Record<string, string>>): Promise<void> {
  return eventually(`instances to be ${JSON.stringify(states)}`, 120_000, async () => {
    const all = await cluster.list(instances);
    const seen = Object.fromEntries(all.map(({ metadata, status }) => [metadata.name, status?.state]));
    assert.deepEqual(seen, states, JSON.stringify(all.map(({ status }) => status?.conditions)));
  });
}

/** Waits until no transfer is at work and the snapshots are just these. */
export function untilSnapshots(cluster: TestCluster, names: readonly RegExp[]): Promise<void> {
  return eventually(`snapshots ${names.join(', ')}`, 60_000, async () => {
    const phases = (await cluster.list(transfers)).map(({ status }) => status?.phase);
    assert(
      phases.every((phase) => phase === 'Completed' || phase === 'Failed'),
      phases.join(),
    );
    const seen = (await cluster.list(snapshots)).map(({ metadata }) => metadata.name);
    assert(
      seen.length === names.length && names.every((name, index) => name.test(seen[index] ?? '')),
      seen.join(' '),
    );
  });
}

/** By the kernel's word, in whichever cluster: the two have other uids, so neither cluster's own checker would see it. */
export function assertNeverTwice({ a, b }: LinkedClusters, name: string): void {
  const [ours, theirs] = [a, b].map(({ runs }) => runs.list().filter((run) => run.name.endsWith(name)));
  assert(ours?.length && theirs?.length, `${name} has not run in both clusters`);
  const twice = ours.filter((one) =>
    theirs.some((other) => one.fromMs < other.untilMs && other.fromMs < one.untilMs),
  );
  assert.deepEqual(twice, []);
}

/** Does to a cluster of one member what its fence device does. */
export async function cutPower(cluster: TestCluster): Promise<void> {
  const member = cluster.lab.member(1);
  await cluster.kill(member);
  // One attempt may time out under load, and a container that survived would seem to have run twice.
  await eventually('the end of its containers', 60_000, async () => {
    await stopInstances(member);
    assert.deepEqual(cluster.runs.listRunning(), []);
  });
  // The hosts of a lab share one kernel, which does not boot again.
  for await (const file of glob(`${member.dataDirectory}/*/*/state.json`))
    await writeFile(file, (await readFile(file, 'utf8')).replaceAll(await readBootId(), 'earlier'));
}

export async function readReceivedBytes(cluster: TestCluster): Promise<number> {
  const { stdout } = await cluster.onHost(cluster.lab.member(1), ['cat', '/proc/net/dev']);
  return Number(/^ *eth0: *(\d+)/m.exec(stdout)?.[1]);
}
