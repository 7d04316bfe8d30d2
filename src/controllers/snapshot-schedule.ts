import { isApiError } from '../api/api-error.ts';
import { ScheduleError } from '../api/formats/schedule.ts';
import type { Instance } from '../api/generated/instance.ts';
import { snapshots as resource } from '../api/generated/resources.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import { keyOf } from '../api/resource.ts';
import { nowUpperBound } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import {
  buildScheduledSnapshot,
  findSnapshotDueTime,
  type ScheduledSnapshotSource,
} from '../reconcilers/snapshot/due.ts';
import type { ClusterWriter } from '../runtime/cluster-api.ts';
import type { Informer } from '../runtime/informer.ts';
import { periodicKeys } from '../runtime/key-stream.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';
import type { ClusterView } from './views/cluster-view.ts';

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
        ? instances.list().map(expand)
        : instances.list(),
  };
}

/** Creates the scheduled Snapshots of instances or volumes. */
export function createSnapshotScheduleController(
  name: string,
  sources: Pick<Informer<ScheduledSnapshotSource>, 'get' | 'list'>,
  { informers: { members } }: ClusterView,
  clusterApi: Pick<ClusterWriter, 'create'>,
  tools: ControllerTools,
): Controller {
  const { clock, events } = tools;
  /** The due time of the last snapshot, by key, so that one that a user has deleted is not taken again. */
  const taken = new Map<string, number>();
  const keys = periodicKeys(
    () =>
      sources
        .list()
        .filter(({ spec }) => spec.snapshots?.schedule !== undefined)
        .map(keyOf),
    lookEveryMs,
    clock,
  );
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
      try {
        const dueMs = findSnapshotDueTime(source, nowUpperBound(clock));
        if (dueMs === undefined || dueMs === taken.get(key)) return undefined;
        taken.set(key, dueMs);
        await clusterApi.create(resource, buildScheduledSnapshot(source, dueMs), signal);
      } catch (error) {
        // Either the previous leader has already created the Snapshot, or the schedule is invalid, which the instance's
        // status reports.
        if (isApiError(error, 'AlreadyExists') || error instanceof ScheduleError) return undefined;
        if (isApiError(error, 'Forbidden', 'Invalid'))
          events.record(source, 'Warning', 'SnapshotRefused', error.message);
        taken.delete(key);
        throw error;
      }
      return undefined;
    },
  });
}
