import { bootSettings, healingSettings } from '../../../src/api/defaults.ts';
import { clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { Healer } from '../../../src/controllers/healing/healer.ts';
import { planRecovery } from '../../../src/reconcilers/recovery/plan-recovery.ts';
import { buildRecoveryFacts } from '../../support/controllers/recovery-facts.ts';
import { moveStep } from '../../../src/reconcilers/instance/move.ts';
import { findUnschedulableReason } from '../../../src/reconcilers/member/availability.ts';
import type { MoveDeps } from '../../../src/reconcilers/move/move-deps.ts';
import { commit } from '../../../src/runtime/commit.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { SimProcess, type Stage } from './process.ts';

/** One term: the real healer and the real step that hands moves over. Unlike in a cluster, its late writes still count. */
export function startLeader(stage: Stage, silentMsOf: (member: string) => number): SimProcess {
  const { clock, random } = stage;
  const process = new SimProcess(stage, () => false);
  const settings = () => healingSettings(process.cached(clusters)[0]);
  const healer = new Healer({
    clock,
    settings,
    silentMsOf,
    clusterApi: process.api,
    events: { record: () => undefined },
    assumed: { assume: () => undefined, forget: () => undefined },
    powerCuts: { ensure: () => ({}) },
    devicesOf: () => [],
    listBeingHealed: () => [],
    listHealed: () => [],
    bootOf: () => bootSettings({}),
    listMembers: () => process.cached(members),
    instancesOn: (member) => process.cached(instances).filter(({ status }) => status?.member === member),
    evaluateHealable: (instance) =>
      planRecovery(instance, buildRecoveryFacts({ isHealingOn: settings().thresholdMs > 0 })).healable,
    checksStandbys: () => true,
    findPlace() {
      const [found] = random.shuffle(
        process.cached(members).filter((one) => findUnschedulableReason(one) === undefined),
      );
      if (found === undefined) return { kind: 'none', reason: 'NoSuitableMember', message: '' };
      return { kind: 'found', member: found.metadata.name, message: '' };
    },
  });
  const moveDeps: MoveDeps = {
    getMember: (name) => process.cached(members).find(({ metadata }) => metadata.name === name),
    isResolvable: () => true,
    movesLive: () => false,
    listCarried: () => [],
    awaitsNetwork: () => false,
    listShared: () => [],
    findNewPool: () => undefined,
    getVolume: () => undefined,
    assume: () => undefined,
    findPlace: (_instance, { member = '' }) => ({ kind: 'found', member, message: '' }),
    nowMs: () => clock.now(),
  };
  void process.repeat(2_000, async () => {
    for (const member of process.cached(members)) await healer.look(member, neverAborted);
    for (const stored of process.cached(instances)) {
      if (stored.status?.move === undefined) continue;
      const draft = { ...stored, status: structuredClone(stored.status) };
      await moveStep.run(draft, moveDeps, neverAborted);
      await commit(process.api, { resource: instances, stored, draft, fieldManager: 'test' }, neverAborted);
    }
  });
  return process;
}
