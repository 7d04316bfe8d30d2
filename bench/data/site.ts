import assert from 'node:assert/strict';
import path from 'node:path';

import { runCommand } from '../../scripts/lab/run-command.ts';
import { runMuster } from '../../test/support/clients/run-muster.ts';
import { startTestCluster, type TestCluster, type TestClusterOptions } from '../../test/support/cluster.ts';
import { dropCaches, measureCost, type Cost, type Host } from './measure-cost.ts';
import type { Client } from './workload.ts';

/** A cluster with the btrfs pool `cow`. In a line for `muster`, `~` is its directory. */
export interface Site {
  readonly cluster: TestCluster;
  readonly hosts: readonly Host[];
  readonly muster: Client;
}

/** Everything that a run has measured, by the names under which the page shows it. */
export interface Results {
  readonly costs: Record<string, Cost>;
  readonly figures: Record<string, number>;
}

export const results: Results = { costs: {}, figures: {} };
export const timeoutMs = 3_600_000;

export async function startSite(stack: AsyncDisposableStack, options: TestClusterOptions): Promise<Site> {
  const cluster = await startTestCluster(options);
  stack.defer(() => cluster.remove());
  await cluster.apply({
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'StoragePool',
    metadata: { name: 'cow' },
    spec: { driver: 'btrfs', size: '60GB' },
  });
  const members = await cluster.lab.listMembers();
  const hosts = members.map(async (member) => ({ member, pid: (await cluster.pidOf(member)).pid }));
  const muster: Client = (line, ...rest) =>
    runMuster(cluster, [...line.replaceAll('~', cluster.directory).split(' '), ...rest], { timeoutMs });
  return { cluster, muster, hosts: await Promise.all(hosts) };
}

export function record(name: string, cost: Cost): void {
  results.costs[name] = cost;
  console.error(name, JSON.stringify(cost));
}

/** Measures work that finds nothing in the page cache. */
export async function recordCold(
  name: string,
  hosts: readonly Host[],
  work: () => Promise<unknown>,
): Promise<void> {
  await dropCaches();
  record(name, await measureCost(hosts, work));
}

export function run(program: string, ...words: readonly string[]): Promise<string> {
  return runCommand(program, words, { timeoutMs });
}

/** Of an instance on the first member. */
export async function findRootfs({ cluster }: Site, name: string): Promise<string> {
  const pools = path.join(cluster.lab.member(1).dataDirectory, 'pools');
  const pattern = ['-path', `*/default_${name}_*/rootfs`, '-not', '-path', '*@*'];
  const rootfs = (await run('find', pools, '-maxdepth', '4', ...pattern)).trim();
  assert(rootfs !== '', `no disk of ${name}`);
  assert(!rootfs.includes('\n'), `several disks of ${name}: ${rootfs}`);
  return rootfs;
}

export async function emptyTrash({ muster }: Site): Promise<void> {
  await muster('trash purge --all --yes');
}

export async function remove(site: Site, name: string): Promise<void> {
  await site.muster(`delete ${name} --force`);
  await emptyTrash(site);
}
