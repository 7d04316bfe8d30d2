import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { instances } from '../../src/api/generated/resources.ts';
import { linkClusters, wireClusters } from '../../test/support/clusters/linked-clusters.ts';
import { eventually } from '../../test/support/eventually.ts';
import { letIn } from '../../test/support/workloads/replication.ts';
import { measureCost } from './measure-cost.ts';
import { record, recordCold, results, startSite, timeoutMs, type Site, findRootfs, run } from './site.ts';
import type { Subject } from './subjects.ts';
import { setLoad, withPause } from './workload.ts';

const loadMs = 60_000;

function setStandby({ cluster }: Site, name: string, everySeconds: number | undefined): Promise<string> {
  const spec = { standby: everySeconds === undefined ? null : { everySeconds } };
  return cluster.kubectl(['patch', 'instance', name, '--type=merge', '-p', JSON.stringify({ spec })]);
}

async function readStandby({ cluster }: Site, name: string) {
  return (await cluster.get(instances, name)).status?.standby;
}

function waitForCopy(site: Site, name: string, member: string, serial: number): Promise<void> {
  return eventually('a standby copy', timeoutMs, async () => {
    const standby = await readStandby(site, name);
    assert(standby?.member === member && (standby.copy?.serial ?? 0) >= serial && standby.next === undefined);
  });
}

export async function measureStandby(site: Site, { name, change }: Subject): Promise<void> {
  const { hosts, muster } = site;
  await recordCold(`${name}: first standby copy`, hosts, async () => {
    await setStandby(site, name, 3_600);
    await waitForCopy(site, name, 'n2', 1);
  });
  await change();
  const { copy } = (await readStandby(site, name)) ?? {};
  await sleep(Math.max(0, Date.parse(copy?.at ?? '') + 10_000 - Date.now()));
  await recordCold(`${name}: second standby copy`, hosts, async () => {
    await setStandby(site, name, 10);
    await sleep(500);
    await setStandby(site, name, 3_600);
    await waitForCopy(site, name, 'n2', 2);
  });
  await change();
  await recordCold(`${name}: move to the standby member`, hosts, async () => {
    await muster(`move ${name} --target n2`);
    await waitForCopy(site, name, 'n1', 1);
  });
  await recordCold(`${name}: move back`, hosts, async () => {
    await muster(`move ${name} --target n1`);
    await waitForCopy(site, name, 'n2', 1);
  });
  if (name !== 'vm') await measureFrequentCopies(site, name);
  await setStandby(site, name, undefined);
}

async function measureFrequentCopies(site: Site, name: string): Promise<void> {
  const { hosts, muster } = site;
  await setLoad(muster, name, true);
  await setStandby(site, name, 10);
  await waitForCopy(site, name, 'n2', 2);
  let oldestMs = 0;
  const watchAge = async (): Promise<void> => {
    for (const endMs = Date.now() + loadMs; Date.now() < endMs;) {
      oldestMs = Math.max(oldestMs, Date.now() - Date.parse((await readStandby(site, name))?.copy?.at ?? ''));
      await sleep(250);
    }
  };
  record(
    `${name}: a minute of standby copies`,
    await withPause(muster, name, () => measureCost(hosts, watchAge)),
  );
  results.figures[`${name}: age`] = oldestMs / 1_000;
  await setLoad(muster, name, false);
}

export async function measureMoves(site: Site, name: string): Promise<void> {
  const { hosts, muster } = site;
  await muster(`stop ${name}`);
  await measurePipe(site, name);
  await recordCold(`${name}: first transfer`, hosts, () => muster(`move ${name} --target n2`));
  await muster(`start ${name}`);
  await setLoad(muster, name, true);
  await sleep(10_000);
  const underLoad = (line: string) => withPause(muster, name, () => measureCost(hosts, () => muster(line)));
  const [cost] = await Promise.all([underLoad(`move ${name} --target n1`), timePhases(site, name)]);
  record(`${name}: move under load`, cost);
  // What PostgreSQL writes at its shutdown grows with its time under load, which the move's early passes prolong.
  await sleep(10_000 + 1_000 * (results.figures[`${name}: until the stop`] ?? 0));
  record(`${name}: restart under load`, await underLoad(`restart ${name}`));
  await setLoad(muster, name, false);
}

/** The least that a first transfer can take: the same programs, joined by a pipe. */
async function measurePipe(site: Site, name: string): Promise<void> {
  const [from = '', to = ''] = site.hosts.map(({ member }) => `${member.dataDirectory}/pools/cow`);
  await run('btrfs', 'subvolume', 'snapshot', '-r', `${await findRootfs(site, name)}/..`, `${from}/piped`);
  await recordCold(`${name}: btrfs send and receive alone`, site.hosts, () =>
    run('sh', '-ec', 'btrfs -q send "$0/piped" | btrfs -q receive "$1"; sync -f "$1"', from, to),
  );
  await run('btrfs', 'subvolume', 'delete', `${from}/piped`);
}

async function timePhases({ cluster }: Site, name: string): Promise<void> {
  await using api = cluster.openApi(1);
  const { resourceVersion = '' } = (await cluster.get(instances, name)).metadata;
  const startMs = performance.now();
  let last = { phase: '', sinceMs: 0 };
  for await (const event of api.watch(instances, { resourceVersion }, AbortSignal.timeout(timeoutMs))) {
    const phase = event.type === 'MODIFIED' ? (event.object.status?.move?.phase ?? '') : last.phase;
    if (phase === last.phase) continue;
    results.figures[`${name}: phase ${last.phase}`] = (performance.now() - last.sinceMs) / 1_000;
    if (phase === 'Stopping')
      results.figures[`${name}: until the stop`] = (performance.now() - startMs) / 1_000;
    if (phase === '') return;
    last = { phase, sinceMs: performance.now() };
  }
}

/** Replicates the namespace, which has only this instance, to a second cluster. */
export async function measureReplication(
  site: Site,
  { name, change }: Partial<Subject> & Pick<Subject, 'name'>,
): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const other = await startSite(stack, { name: 'bdatab', members: 1 });
  await wireClusters(site.cluster, other.cluster);
  await linkClusters(
    { api: stack.use(site.cluster.openApi(1)), name: 'b' },
    { api: stack.use(other.cluster.openApi(1)), name: 'a' },
  );
  await Promise.all([letIn(site.cluster, 'b'), letIn(other.cluster, 'a')]);
  await site.muster('replicator create safe cluster=b');
  await other.muster('project demote-replica default --from a');
  await site.muster('project promote-replica default');
  const hosts = [...site.hosts.slice(0, 1), ...other.hosts];
  const replicate = () => site.muster('replicator run safe');
  await recordCold(`${name}: first replication`, hosts, replicate);
  if (change === undefined) return;
  await change();
  await recordCold(`${name}: replication after 1%`, hosts, replicate);
}
