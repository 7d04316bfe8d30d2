import { isApiError } from '../../api/api-error.ts';
import { buildCapture, buildGroupCapture, nameCapture } from '../../api/capture/build-capture.ts';
import { evaluateCapture } from '../../api/capture/evaluate-capture.ts';
import { findShutdown } from '../../api/cluster/shutdown.ts';
import { findCondition } from '../../api/conditions.ts';
import { reportCondition } from '../../api/report-condition.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { clusterName } from '../../api/names.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import {
  listCopiedDisks,
  locateStandbyCopy,
  nameStandbySync,
  standbyFreshCondition,
} from '../../api/healing/standby.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { findRoundIntervalSeconds } from '../../reconcilers/healing/round-interval.ts';
import { planStandby, type StandbyFacts } from '../../reconcilers/healing/standby.ts';
import { describeStandby } from '../../reconcilers/recovery/describe-standby.ts';
import { withRoutineCheck } from '../../reconcilers/recovery/standby-check.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { commitDraft } from '../commit-draft.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import { listVolumesCopiedOnMove, listLocalVolumes } from '../views/carried-volumes.ts';
import { keyOfStandby } from '../views/indexes.ts';
import { findSharedPool } from '../views/shared-storage.ts';
import type { ClusterView } from '../views/cluster-view.ts';
import { findAllowedGroups } from '../views/place-finder.ts';
import { askRecovery, checksStandbys } from '../views/recovery-view.ts';

type Tools = ControllerTools & { readonly clusterApi: ClusterApi };

// Polled, because an aging copy causes no event.
const recheckMs = 5_000;

/** Requests standby copies when they are due, with Snapshots that exist until they have been fetched. */
export function createStandbyController(clusterView: ClusterView, tools: Tools): Controller {
  const { informers } = clusterView;
  const keys = mergeKeys(
    ownKeys(informers.instances, ({ before, after }) => isConcerned(after ?? before)),
    relatedKeys(informers.snapshots, ({ after }) =>
      [after && keyOfStandby(after)].filter((key) => key !== undefined),
    ),
  );
  return createKeyedController(tools, {
    name: 'standby',
    workers: 2,
    keys,
    async handle(key, signal) {
      const stored = informers.instances.get(key);
      const written =
        isConcerned(stored) && !isDeleting(stored.metadata)
          ? await reconcileStatus(clusterView, tools, stored, signal)
          : undefined;
      const wanted = written === undefined ? [] : buildSnapshots(clusterView, written, tools.clock.now());
      await reconcileSnapshots(
        tools,
        written,
        wanted,
        clusterView.indexes.snapshotsByStandby.of(key),
        signal,
      );
      return isConcerned(written) ? { recheckMs: findRecheckMs(written, tools.clock.now()) } : undefined;
    },
  });
}

function findRecheckMs({ metadata, spec, status }: Instance, nowMs: number): number {
  const copy = status?.standby?.copy;
  if (copy === undefined || spec.standby === undefined) return recheckMs;
  const dueInMs =
    Date.parse(copy.at) + 1_000 * findRoundIntervalSeconds(metadata, spec.standby.everySeconds, copy) - nowMs;
  return dueInMs > 0 ? Math.min(dueInMs, recheckMs) : recheckMs;
}

function isConcerned(instance: Instance | undefined): instance is Instance {
  const { spec, status } = instance ?? {};
  return (spec?.standby ?? status?.standby ?? findCondition(status, standbyFreshCondition)) !== undefined;
}

export function gatherStandbyFacts(
  { informers, findPlace, references }: ClusterView,
  instance: Instance,
  nowMs: number,
): StandbyFacts {
  const pool = findRootDisk(references.devicesOf(instance))?.pool;
  const volumes = listVolumesCopiedOnMove(instance, { informers, references });
  const { next } = instance.status?.standby ?? {};
  const names =
    next && listCopiedDisks(instance, next).map((disk) => nameCapture(nameStandbySync(next), disk));
  return {
    capture:
      names &&
      evaluateCapture(names.map((name) => informers.snapshots.get(keyInNamespaceOf(instance, name)))),
    shutdown: findShutdown(informers.clusters.get(clusterName))?.request,
    strandedVolumes: listLocalVolumes(instance, { informers, references })
      .filter((volume) => !volumes.includes(volume))
      .map(({ metadata }) => metadata.name),
    findPlace,
    nowMs,
    volumes,
    localPool: findSharedPool(informers, pool) === undefined ? pool : undefined,
    allowedGroups: findAllowedGroups(informers, instance),
    getMember: (member) => informers.members.get(member),
    listMembers: () => informers.members.list(),
  };
}

async function reconcileStatus(
  clusterView: ClusterView,
  { clock, clusterApi, events }: Tools,
  stored: Instance,
  signal: AbortSignal,
): Promise<Instance> {
  const nowMs = clock.now();
  const facts = gatherStandbyFacts(clusterView, stored, nowMs);
  const { standby, problem } = planStandby(stored, facts);
  // A copy that a healing has promoted is no longer one.
  const isChecked =
    standby && locateStandbyCopy(standby)?.member !== stored.status?.member && checksStandbys(clusterView);
  const status = {
    ...structuredClone(stored.status),
    standby: isChecked ? withRoutineCheck(standby, nowMs) : standby,
  };
  const draft = { ...stored, status };
  const verdict = askRecovery(clusterView, draft, nowMs).standby;
  const fresh = verdict && describeStandby(draft, verdict, { ...facts, problem });
  if (fresh === undefined)
    status.conditions = status.conditions?.filter(({ type }) => type !== standbyFreshCondition);
  else reportCondition(stored.metadata, status, standbyFreshCondition, fresh, nowMs);
  const written = await commitDraft(clusterApi, { resource: instances, stored, draft }, signal);
  // A volume that was just attached is not worth a warning, because the next copy has it.
  const isAtRisk =
    fresh?.reason === 'TooOld' || (fresh?.reason === 'Incomplete' && facts.strandedVolumes?.length !== 0);
  if (isAtRisk && findCondition(stored.status, standbyFreshCondition)?.reason !== fresh.reason)
    events.record(
      stored,
      'Warning',
      fresh.reason === 'TooOld' ? 'StandbyTooOld' : 'StandbyIncomplete',
      fresh.message,
      { isRecurring: true },
    );
  return written;
}

async function reconcileSnapshots(
  { clusterApi, events }: Tools,
  instance: Instance | undefined,
  wanted: readonly Snapshot[],
  found: readonly Snapshot[],
  signal: AbortSignal,
): Promise<void> {
  const lacks = (list: readonly Snapshot[]) => (one: Snapshot) =>
    list.every(({ metadata }) => metadata.name !== one.metadata.name);
  for (const { metadata } of found.filter(lacks(wanted))) {
    if (!isDeleting(metadata)) await clusterApi.delete(snapshots, metadata, {}, signal);
  }
  for (const snapshot of wanted.filter(lacks(found))) {
    await clusterApi.create(snapshots, snapshot, signal).catch((error: unknown) => {
      if (isApiError(error, 'Forbidden', 'Invalid'))
        events.record(instance ?? snapshot, 'Warning', 'SnapshotRefused', error.message, {
          isRecurring: true,
        });
      if (!isApiError(error, 'AlreadyExists')) throw error;
    });
  }
}

function buildSnapshots({ informers }: ClusterView, instance: Instance, nowMs: number): readonly Snapshot[] {
  const next = instance.status?.standby?.next;
  if (next === undefined) return [];
  const { name: owner, namespace = 'default' } = instance.metadata;
  const request = { ...nameStandbySync(next), namespace, owner, nowMs };
  const disks = listCopiedDisks(instance, next);
  const { backup } = expandWithExistingProfiles(instance, (name) =>
    informers.profiles.get(keyInNamespaceOf(instance, name)),
  );
  const { newest = 0 } = informers.members.get(instance.status?.member ?? '')?.status?.featureLevels ?? {};
  // A member of release 0.4.0 runs the backup commands for every group.
  const wouldRunHooks = (backup?.before ?? backup?.after) !== undefined && newest < 6;
  return wouldRunHooks ? disks.map((of) => buildCapture(request, of)) : buildGroupCapture(request, disks);
}
