import { healingSettings } from '../../api/defaults.ts';
import { evacuationMode } from '../../api/evacuation.ts';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { isUnheard } from '../../api/is-unheard.ts';
import { clusterName } from '../../api/names.ts';
import { keyBeside, keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { judgeHealable } from '../../reconcilers/healing/healable.ts';
import { isBeingHealed } from '../../reconcilers/healing/lease.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { isOtherSpec } from '../../runtime/what-changed.ts';
import { createWorkQueue } from '../../runtime/work-queue.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { onChange } from '../views/wakers.ts';
import type { World } from '../views/world.ts';
import type { FenceAgents } from './fence-agents.ts';
import { Healer, type HealerDeps } from './healer.ts';
import { createPowerCuts } from './power-cuts.ts';

const name = 'healing';
const deadlineMs = 60_000;
// Neither silence nor the end of a lease has an event.
const awayRecheckMs = 1_000;
// For changes of profiles and images, on which it depends whether an instance is healable.
const resyncMs = 60_000;
const quietMs = 50;

/** Looks at one member after the other, so that each look counts what the one before it has begun. */
export function createHealingController(
  world: World,
  { switchOff }: FenceAgents,
  tools: ControllerTools & { readonly clusterApi: ClusterApi },
): Controller {
  const { clusters, instances, members, snapshots } = world.informers;
  const { clock, random, logger } = tools;
  const over = new AbortController();
  const view = viewWorld(world, tools);
  const powerCuts = createPowerCuts({ ...tools, devicesOf: view.devicesOf, switchOff }, over.signal);
  const healer = new Healer({ ...tools, ...view, powerCuts });
  const queue = createWorkQueue({
    ...{ name, deadlineMs, clock, random, logger, workers: 1 },
    async handle(key, signal) {
      const member = members.get(key);
      if (member === undefined) return undefined;
      await healer.look(member, signal);
      if (view.settings().thresholdMs === 0) return undefined;
      return { recheckMs: isUnheard(member) ? awayRecheckMs : resyncMs };
    },
  });
  const memberOf = (object: { status?: { member?: string | undefined } | undefined } | undefined) =>
    object?.status?.member === undefined ? [] : [object.status.member];
  const keys = mergeKeys(
    ownKeys(members),
    onChange(clusters, members, clock, { when: isOtherSpec }),
    relatedKeys(instances, ({ after }) => (isConcerned(after) ? memberOf(after) : []), { quietMs, clock }),
    relatedKeys(snapshots, ({ before, after }) => memberOf(after ?? before), { quietMs, clock }),
  );
  return {
    name,
    get counts() {
      return queue.counts;
    },
    async run(signal) {
      keys.feed(queue, signal);
      await queue.run(signal).finally(() => over.abort(signal.reason));
    },
  };
}

function isConcerned(instance: Instance | undefined): instance is Instance {
  const isTold = instance?.status?.conditions?.some(({ type }) => type === 'Healable') ?? false;
  return isTold || instance?.spec.healing === 'recreate';
}

function viewWorld(
  { informers, indexes, assumed, database, findPlace, ledger, references }: World,
  { clock }: ControllerTools,
): Omit<HealerDeps, keyof ControllerTools | 'powerCuts'> {
  const { clusters, images, instances, members, profiles } = informers;
  const settings = () => healingSettings(clusters.get(clusterName));
  return {
    ...{ assumed, findPlace, settings },
    listMembers: () => members.list(),
    silentMsOf: (member) => database.silenceOf(member).ms,
    instancesOn: (member) =>
      [...ledger.keysOn(member)]
        .map((key) => instances.get(key))
        .filter(isConcerned)
        .filter(({ status }) => status?.member === member),
    devicesOf: (member): readonly FenceDevice[] =>
      indexes.fenceDevicesByMember.of(member).toSorted((a, b) => compareText(keyOf(a), keyOf(b))),
    countBeingHealed: () => instances.list().filter((one) => isBeingHealed(one, clock.now())).length,
    judgeHealable: (instance) =>
      judgeHealable(instance, {
        isHealingOn: settings().thresholdMs > 0,
        devices: references.devicesOf(instance),
        evacuation: evacuationMode(instance, (profile) => profiles.get(keyBeside(instance, profile))),
        hasImage: images.get(keyBeside(instance, instance.spec.image ?? '')) !== undefined,
        hasSnapshots: indexes.snapshotsBySource
          .of(keyOf(instance))
          .some(({ spec }) => spec.of.kind === 'Instance'),
      }),
  };
}
