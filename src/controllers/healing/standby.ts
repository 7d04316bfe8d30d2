import { isApiError } from '../../api/api-error.ts';
import { findCondition, setCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, snapshots } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import { listCopiedDisks, nameStandbySnapshot } from '../../api/healing/standby.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { planStandby, describeStandby, type StandbyFacts } from '../../reconcilers/healing/standby.ts';
import { findRootDisk } from '../../reconcilers/instance/devices.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { commitDraft } from '../commit-draft.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import { listCarriedVolumes } from '../views/carried-volumes.ts';
import { keyOfStandby } from '../views/indexes.ts';
import { findSharedPool } from '../views/shared-storage.ts';
import type { World } from '../views/world.ts';
import { findAllowedGroups } from '../views/place-finder.ts';

type Tools = ControllerTools & { readonly clusterApi: ClusterApi };

const freshCondition = 'StandbyFresh';
// Polled, because an aging copy causes no event.
const recheckMs = 5_000;

/** Requests standby copies when they are due, with Snapshots that exist until they have been fetched. */
export function createStandbyController(world: World, tools: Tools): Controller {
  const { informers } = world;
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
          ? await reconcileStatus(world, tools, stored, signal)
          : undefined;
      await reconcileSnapshots(tools, written, world.indexes.snapshotsByStandby.of(key), signal);
      return isConcerned(written) ? { recheckMs } : undefined;
    },
  });
}

function isConcerned(instance: Instance | undefined): instance is Instance {
  const { spec, status } = instance ?? {};
  return (spec?.standby ?? status?.standby ?? findCondition(status, freshCondition)) !== undefined;
}

export function gatherStandbyFacts(
  { informers, findPlace, references }: World,
  instance: Instance,
  nowMs: number,
): StandbyFacts {
  const pool = findRootDisk(references.devicesOf(instance))?.pool;
  return {
    findPlace,
    nowMs,
    volumes: listCarriedVolumes(instance, { informers, references }),
    localPool: findSharedPool(informers, pool) === undefined ? pool : undefined,
    allowedGroups: findAllowedGroups(informers, instance),
    getMember: (member) => informers.members.get(member),
    listMembers: () => informers.members.list(),
  };
}

async function reconcileStatus(
  world: World,
  { clock, clusterApi, events }: Tools,
  stored: Instance,
  signal: AbortSignal,
): Promise<Instance> {
  const nowMs = clock.now();
  const facts = gatherStandbyFacts(world, stored, nowMs);
  const { standby, problem } = planStandby(stored, facts);
  const status = { ...structuredClone(stored.status), standby };
  const draft = { ...stored, status };
  const fresh = describeStandby(draft, problem, facts);
  if (fresh === undefined)
    status.conditions = status.conditions?.filter(({ type }) => type !== freshCondition);
  else setCondition(status, { type: freshCondition, ...fresh }, nowMs);
  const written = await commitDraft(clusterApi, { resource: instances, stored, draft }, signal);
  if (fresh?.reason === 'TooOld' && findCondition(stored.status, freshCondition)?.reason !== 'TooOld')
    events.record(stored, 'Warning', 'StandbyTooOld', fresh.message);
  return written;
}

async function reconcileSnapshots(
  { clusterApi, events }: Tools,
  instance: Instance | undefined,
  found: readonly Snapshot[],
  signal: AbortSignal,
): Promise<void> {
  const wanted = instance === undefined ? [] : buildSnapshots(instance);
  const lacks = (list: readonly Snapshot[]) => (one: Snapshot) =>
    list.every(({ metadata }) => metadata.name !== one.metadata.name);
  for (const { metadata } of found.filter(lacks(wanted))) {
    if (!isDeleting(metadata)) await clusterApi.delete(snapshots, metadata, {}, signal);
  }
  for (const snapshot of wanted.filter(lacks(found))) {
    await clusterApi.create(snapshots, snapshot, signal).catch((error: unknown) => {
      if (isApiError(error, 'Forbidden', 'Invalid'))
        events.record(instance ?? snapshot, 'Warning', 'SnapshotRefused', error.message);
      if (!isApiError(error, 'AlreadyExists')) throw error;
    });
  }
}

function buildSnapshots(instance: Instance): readonly Snapshot[] {
  const next = instance.status?.standby?.next;
  if (next === undefined) return [];
  const { namespace = 'default' } = instance.metadata;
  return listCopiedDisks(instance, next).map((disk) => ({
    apiVersion: snapshots.apiVersion,
    kind: snapshots.kind,
    metadata: {
      namespace,
      name: nameStandbySnapshot(disk, next),
      labels: { [standbyLabel]: instance.metadata.name },
    },
    spec: { of: { kind: disk.kind, name: disk.name } },
  }));
}
