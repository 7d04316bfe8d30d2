import assert from 'node:assert/strict';
import { cp, mkdir } from 'node:fs/promises';
import path from 'node:path';

import type { Fault } from '../proof/faults/fault.ts';
import { collection } from '../proof/client/object-requests.ts';
import { createRandom, type Random } from '../proof/random.ts';
import { runFaults } from '../proof/run/run-faults.ts';
import type { TestCeph } from '../support/ceph/ceph.ts';
import { findOverlaps } from '../support/runs/find-overlaps.ts';
import { evaluateGrowth, measureHolding, type Holding } from './check-growth.ts';
import { checkLeftovers, describeBareNetworks, requireTraces } from './check-leftovers.ts';
import { collectEvents, findToldSecrets } from './check-secrets.ts';
import { listFaults, listUpgrades, sparedMember } from './faults.ts';
import { furnishAll, furnishBasics, startSoakCeph } from './furnish.ts';
import type { Journal } from './journal.ts';
import { openStage, type Stage } from './stage.ts';
import { runTenant, type Tenant } from './tenant.ts';

export interface SoakOptions {
  readonly seed: number;
  readonly minutes: number;
  /** All unless said. */
  readonly faultNames: readonly string[] | undefined;
  /** The members stay, to be looked at; the next run removes them. */
  readonly isKept: boolean;
}

const anywhere = {
  isMachine: false,
  pools: ['local', 'btrfs', 'ceph'],
  volumePools: ['btrfs', 'ceph', 'cephfs'],
  steps: 6,
};
const shared = ['musterbr0', 'vxlan', 'fan', 'ovn', 'macvlan', 'port', 'routed'];
/** They begin on the release before, and keep their first instances for long. */
const earlyTenants: readonly Tenant[] = [1, 2].map((number) => ({
  number,
  isMachine: false,
  pools: ['local'],
  networks: ['musterbr0'],
  volumePools: ['local'],
  steps: 40,
}));
const laterTenants: readonly Tenant[] = [
  { ...anywhere, number: 3, networks: shared },
  { ...anywhere, number: 4, networks: [...shared, 'physical'] }, // one instance at a time can have the parent
  {
    ...anywhere,
    number: 5,
    networks: ['vxlan', 'ovn'],
    pools: ['ceph'],
    volumePools: ['ceph', 'cephfs'],
    steps: 15,
  },
  { ...anywhere, number: 6, networks: ['vxlan', 'ovn', 'musterbr0'], volumePools: [], isMachine: true },
];
const faultsPerRound = 4;
const sampleEveryMs = 5_000;

/** Tenants work on five members while one fault follows the other. Answers what has happened that never may. */
export async function runSoak(options: SoakOptions): Promise<readonly string[]> {
  const stage = await openStage(createRandom(options.seed).fork('members'));
  const { journal, faulty } = stage;
  let ceph: TestCeph | undefined;
  await journal.attempt('soak', async () => {
    [ceph] = await Promise.all([startSoakCeph(stage), furnishBasics(stage)]);
    await soak(stage, ceph, options);
  });
  for (const overlap of findOverlaps(stage.cluster.runs.list())) journal.found('twice', overlap);
  journal.count('healed instances', stage.healed.size);
  journal.count('starts of instances', stage.cluster.runs.list().length);
  for (const unseen of listUnseen(journal)) journal.found('blind', unseen);
  for (const line of journal.listCounts()) journal.report(line);
  if (journal.finds.length > 0) await keepLogs(stage, options.seed);
  await stage.close();
  if (options.isKept) return journal.finds;
  await journal.attempt('removal', () => faulty.remove());
  await ceph?.remove();
  return journal.finds;
}

async function soak(stage: Stage, ceph: TestCeph, { seed, minutes, faultNames }: SoakOptions): Promise<void> {
  const { journal, cluster } = stage;
  const random = createRandom(seed);
  const ending = new AbortController();
  const begin = (tenant: Tenant) =>
    runTenant(stage, tenant, random.fork(`tenant ${tenant.number}`), ending.signal);
  const endMs = performance.now() + minutes * 60_000;
  const samples: Holding[] = [];
  const events = new Set<string>();
  const working = earlyTenants.map(begin);
  let before: readonly string[];
  let sampler: NodeJS.Timeout | undefined;
  try {
    await runRound(stage, random, random.shuffle(listUpgrades(stage)));
    await furnishAll(stage, ceph);
    await collectEvents(stage, events);
    before = await describeBareNetworks(stage);
    working.push(...laterTenants.map(begin));
    const { pid } = await cluster.pidOf(cluster.lab.member(Number(sparedMember.slice(1))));
    sampler = setInterval(() => {
      try {
        samples.push(measureHolding(pid));
      } catch {
        journal.found('crash', `the musterd of ${sparedMember} has ended`);
        clearInterval(sampler);
      }
    }, sampleEveryMs);
    const faults = listFaults(stage).filter(({ name }) => faultNames?.includes(name) ?? true);
    assert.equal(
      faults.length,
      faultNames?.length ?? faults.length,
      `not all of these are faults: ${faultNames?.join()}`,
    );
    for (const due: Fault[] = []; performance.now() < endMs;) {
      if (due.length === 0) due.push(...random.shuffle(faults));
      await runRound(stage, random, due.splice(0, faultsPerRound));
      await collectEvents(stage, events);
    }
    // After a find, the tenant that had them may have stopped.
    if (journal.finds.length === 0) await journal.attempt('blind', () => requireTraces(stage, ceph, before));
  } finally {
    clearInterval(sampler);
    journal.report('the tenants delete what they have');
    ending.abort();
    await Promise.all(working);
  }
  for (const { what, isGrowing } of evaluateGrowth(samples)) {
    if (isGrowing) journal.found('growth', `${sparedMember} held ${what}`);
    else journal.report(`${sparedMember} held ${what}`);
  }
  for (const told of await findToldSecrets(stage, ceph, events)) journal.found('secret', told);
  if (journal.finds.length > 0)
    journal.report('leftovers are not looked for: what was found wrong has stayed');
  else await journal.attempt('leftover', () => checkLeftovers(stage, ceph, before));
}

/** Meanwhile clients write and watch objects of their own, and all that they were told is judged. */
async function runRound(stage: Stage, random: Random, faults: readonly Fault[]): Promise<void> {
  const { journal, faulty } = stage;
  const prefix = `r${random.between(0, 1e9)}`;
  const result = await runFaults({
    cluster: faulty,
    random: random.fork(prefix),
    prefix,
    faults,
    durationMs: 0,

    calmMs: [3_000, 15_000],
    clientsPerMember: 1,
    pauseMs: 1_500,
    report: (line) => journal.report(line),
  });
  for (const { check, what } of result.violations) journal.found(check, what);
  for (const { name } of result.faults) journal.count(`fault ${name}`);
  journal.count('operations judged', result.operationCount);
  journal.count('watch events judged', result.eventCount);
  await stage.insist('tidy namespace', async (_api, _signal, member) => {
    const reply = await faulty.members[member - 1]?.client.send('DELETE', collection, { timeoutMs: 60_000 });
    assert(reply?.kind === 'answer' && reply.code === 200, JSON.stringify(reply));
  });
}

/** A check that has had nothing to judge has not passed. */
function listUnseen(journal: Journal): readonly string[] {
  const made = journal.countOf('made: containers') + journal.countOf('made: machines');
  // One outage may hit a member without instances on Ceph, and one that rests starts no program.
  const outages = journal.countOf('fault long-kill') + journal.countOf('fault long-cut');
  const least = {
    'starts of instances': made,
    'healed instances': outages >= 6 ? 1 : 0,
    'tools stopped': journal.countOf('fault hung-tools') >= 3 ? 1 : 0,
  };
  return Object.entries(least)
    .filter(([what, count]) => journal.countOf(what) < count)
    .map(([what, count]) => `${what}: ${journal.countOf(what)}, and not at least ${count}`);
}

async function keepLogs({ cluster, journal }: Stage, seed: number): Promise<void> {
  const directory = path.join(import.meta.dirname, '..', '..', 'build', 'soak', String(seed));
  await mkdir(directory, { recursive: true });
  for (const { logFile } of await cluster.lab.listMembers())
    await cp(logFile, path.join(directory, path.basename(logFile)));
  journal.report(`the members' logs are in ${path.relative('.', directory)}`);
}
