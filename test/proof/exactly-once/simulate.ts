import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { findOutageStartTime } from '../../../src/api/healing/outage.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { clusterName, fencedAnnotation } from '../../../src/api/names.ts';
import { buildCondition, buildInstance, buildMember } from '../../support/build-objects.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { findOverlaps } from '../../support/runs/find-overlaps.ts';
import { createRandom } from '../random.ts';
import { SimHost } from './host.ts';
import { startLeader } from './leader.ts';
import type { Stage } from './process.ts';

export interface Findings {
  readonly overlaps: string[];
  /** Instances that do not run once all faults are over. */
  readonly down: string[];
  /** How many instances were healed, and moved, at least once. */
  healed: number;
  moved: number;
}

const names = ['a', 'b', 'c'];
// The least that a cluster takes, and so the hardest case.
const thresholdSeconds = 11;
const stormMs = 300_000;
const calmMs = 90_000;

/** Five minutes of faults, moves and changed minds in virtual time; adds what came of it to the findings. */
export async function simulate(seed: number, findings: Findings): Promise<void> {
  const stage = await createStage(seed);
  const { clock, random, runs, store } = stage;
  const hosts = names.map((name) => new SimHost(stage, name));
  const heardMs = new Map<string, number>();
  const silentMsOf = (name: string): number => clock.now() - (heardMs.get(name) ?? 0);
  for (const host of hosts) {
    host.startMusterd();
    void listen(stage, host, heardMs);
    void during(stage, 150_000, () => befall(stage, host));
  }
  let leader = startLeader(stage, silentMsOf);
  void during(stage, 300_000, () => {
    leader.isDead = true;
    leader = startLeader(stage, silentMsOf);
  });
  void during(stage, 60_000, () => random.pick(hosts).crashInstances());
  void during(stage, 40_000, () => changeMind(stage));
  await clock.advance(stormMs);
  stage.isCalm = true;
  await clock.advance(calmMs);

  findings.overlaps.push(...findOverlaps(runs).map((overlap) => `seed ${seed}: ${overlap}`));
  for (const { metadata, status } of (await store.list(instances, {})).items) {
    const last = runs.findLast(({ name }) => name === `default_${metadata.name}`);
    if (last?.untilMs !== Infinity || last.member !== status?.member)
      findings.down.push(`seed ${seed}: ${JSON.stringify(status)}`);
    if (status?.healed !== undefined) findings.healed += 1;
    if (status?.lastMove?.result === 'Moved') findings.moved += 1;
  }
}

async function createStage(seed: number): Promise<Stage> {
  const history: (readonly KubernetesObject[])[] = [];
  const store = new MemoryClusterApi([], (objects) => history.push(objects));
  const spec = { offlineThresholdSeconds: thresholdSeconds, healingThresholdSeconds: thresholdSeconds };
  await store.create(clusters, {
    apiVersion: clusters.apiVersion,
    kind: clusters.kind,
    metadata: { name: clusterName },
    spec,
  });
  for (const member of names) {
    const healing = member === 'c' ? 'never' : 'recreate';
    await store.create(members, buildMember(member));
    await store.create(
      instances,
      buildInstance(`web-${member}`, { spec: { healing }, status: { member, epoch: 1 } }),
    );
  }
  return { clock: new FakeClock(0), random: createRandom(seed), store, history, runs: [], isCalm: false };
}

async function during(stage: Stage, longestPauseMs: number, act: () => Promise<void> | void): Promise<void> {
  for (;;) {
    await stage.clock.sleep(stage.random.between(0, longestPauseMs));
    if (stage.isCalm) return;
    await act();
  }
}

/** What the controller of members does with heartbeats. */
async function listen({ clock, store }: Stage, host: SimHost, heardMs: Map<string, number>): Promise<never> {
  for (let told = 'True'; ;) {
    await clock.sleep(3_000);
    if (host.isHeard) heardMs.set(host.name, clock.now());
    const status = clock.now() - (heardMs.get(host.name) ?? 0) < thresholdSeconds * 1_000 ? 'True' : 'False';
    if (status === told) continue;
    told = status;
    const conditions = [
      buildCondition('Online', { status, lastTransitionTime: formatTimestamp(clock.now()) }),
    ];
    await store.mergePatch(members, host, { status: { conditions } }, {});
  }
}

/** One fault, from its beginning to its end. */
async function befall({ clock, random, store }: Stage, host: SimHost): Promise<void> {
  const lastsMs = Math.min(random.between(1_000, 120_000), stormMs - clock.now());
  const fault = random.pick(['cut', 'cut and restart', 'hang', 'kill', 'power', 'stop'] as const);
  host.isCut = fault.startsWith('cut');
  if (fault === 'cut and restart') host.startMusterd();
  if (fault === 'hang') host.process.hangsUntilMs = clock.now() + lastsMs;
  if (fault === 'kill') host.process.isDead = true;
  if (fault === 'power') host.losePower();
  if (fault === 'stop') await host.stopMusterd();
  await clock.sleep(lastsMs / 2);
  const member = await store.get(members, host);
  if (fault === 'power' && member !== undefined) {
    await store.mergePatch(
      members,
      host,
      { metadata: { annotations: { [fencedAnnotation]: findOutageStartTime(member) } } },
      {},
    );
  }
  await clock.sleep(lastsMs / 2);
  host.isCut = false;
  if (host.process.isDead) host.startMusterd();
}

async function changeMind({ random, store }: Stage): Promise<void> {
  const { metadata, status } = random.pick((await store.list(instances, {})).items);
  const desired = random.pick(['move', 'move', 'move', 'instance', 'cluster'] as const);
  const isOn = random.next() < 0.7;
  if (desired === 'cluster') {
    await store.mergePatch(
      clusters,
      { name: clusterName },
      { spec: { healingThresholdSeconds: isOn ? thresholdSeconds : 0 } },
      {},
    );
  } else if (desired === 'instance') {
    await store.mergePatch(instances, metadata, { spec: { healing: isOn ? 'recreate' : 'never' } }, {});
  } else if (status?.move?.phase !== 'Starting') {
    const to = random.pick(names.filter((name) => name !== status?.member));
    const move = status?.move === undefined ? { to, reason: 'Rebalance' } : null;
    await store.mergePatch(instances, metadata, { status: { move } }, {});
  }
}
