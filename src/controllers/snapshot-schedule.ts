import { isApiError } from '../api/api-error.ts';
import { findCondition, setCondition, type ConditionText } from '../api/conditions.ts';
import { ScheduleError } from '../api/formats/schedule.ts';
import type { Instance } from '../api/generated/instance.ts';
import { snapshots as resource } from '../api/generated/resources.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import { snapshotsTakenCondition } from '../api/healing/missing-protection.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { buildTargetReference } from '../api/operation.ts';
import { keyOf, type Resource } from '../api/resource.ts';
import { isSameMessage } from '../api/shown-text.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import { nowUpperBound } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import { describeSchedule, type ScheduleAttempt } from '../reconcilers/snapshot/describe-schedule.ts';
import {
  buildScheduledSnapshot,
  findSnapshotDueTime,
  type ScheduledSnapshotSource,
} from '../reconcilers/snapshot/due.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { listKeysWhere, periodicKeys } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { mapConfined } from '../base/confine-error.ts';

// Less than a minute, so that no scheduled minute is missed.
const lookEveryMs = 30_000;

/** The instances, each with the `spec.snapshots` that results from its profiles. */
export function withProfileSchedules({
  informers: { instances, profiles },
  references,
}: ClusterView): Pick<Informer<ScheduledSnapshotSource>, 'get' | 'list'> {
  const expand = (instance: Instance): Instance => {
    const { snapshots } = references.expand(instance);
    return snapshots === undefined ? instance : { ...instance, spec: { ...instance.spec, snapshots } };
  };
  return {
    get(key) {
      const instance = instances.get(key);
      return instance && expand(instance);
    },
    // Expanding thousands of instances twice a minute would be most of an idle leader's work.
    list: () =>
      profiles.list().some(({ spec }) => spec.snapshots !== undefined)
        ? mapConfined(instances.list(), expand)
        : instances.list(),
  };
}

/** Creates the scheduled Snapshots of instances or volumes, and reports when the last one is missing. */
export function createSnapshotScheduleController(
  name: string,
  sources: Pick<Informer<ScheduledSnapshotSource>, 'get' | 'list'>,
  { indexes, informers: { members } }: ClusterView,
  clusterApi: Pick<ClusterWriter, 'create' | 'mergePatch'>,
  tools: ControllerTools,
): Controller {
  const { clock, events } = tools;
  /** The due time of the last snapshot, by key, so that one that a user has deleted is not taken again. */
  const taken = new Map<string, number>();
  const keys = periodicKeys(() => listKeysWhere(sources, isConcerned), lookEveryMs, clock);

  async function takeDueSnapshot(
    source: ScheduledSnapshotSource,
    signal: AbortSignal,
  ): Promise<ScheduleAttempt> {
    const key = keyOf(source);
    try {
      const dueMs = findSnapshotDueTime(source, nowUpperBound(clock));
      if (dueMs === undefined || dueMs === taken.get(key)) return 'NotDue';
      taken.set(key, dueMs);
      await clusterApi.create(resource, buildScheduledSnapshot(source, dueMs), signal);
      return 'Created';
    } catch (error) {
      // The instance's status reports an invalid schedule.
      if (error instanceof ScheduleError) return 'NotDue';
      // The previous leader has created it.
      if (isApiError(error, 'AlreadyExists')) return 'Created';
      taken.delete(key);
      if (!isApiError(error, 'Forbidden', 'Invalid')) throw error;
      events.record(source, 'Warning', 'SnapshotRefused', error.message);
      return { refusal: error.message };
    }
  }

  async function report(
    stored: ScheduledSnapshotSource,
    text: ConditionText | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const before = findCondition(stored.status, snapshotsTakenCondition);
    if (isSameMessage(before?.message, text?.message)) return;
    const status = structuredClone(stored.status ?? {});
    if (text === undefined)
      status.conditions = status.conditions?.filter(({ type }) => type !== snapshotsTakenCondition);
    else setCondition(status, { type: snapshotsTakenCondition, ...text }, clock.now());
    const own: Resource<KubernetesObject> = snapshotSources[buildTargetReference(stored).kind];
    const draft = { ...stored, status };
    await commitDraft(clusterApi, { resource: own, stored, draft }, signal);
  }

  return createKeyedController(tools, {
    name,
    workers: 2,
    keys,
    async handle(key, signal) {
      const source = sources.get(key);
      if (source === undefined || isDeleting(source.metadata)) {
        taken.delete(key);
        return undefined;
      }
      // Skip an offline member: the Snapshots would pile up, and all have the same content when it returns.
      if (isMemberOffline(members.get(source.status?.member ?? ''))) return undefined;
      const attempt = await takeDueSnapshot(source, signal);
      await report(source, describeSchedule(source, attempt, indexes.snapshotsBySource.of(key)), signal);
      return undefined;
    },
  });
}

function isConcerned({ spec, status }: ScheduledSnapshotSource): boolean {
  return (spec.snapshots?.schedule ?? findCondition(status, snapshotsTakenCondition)) !== undefined;
}
