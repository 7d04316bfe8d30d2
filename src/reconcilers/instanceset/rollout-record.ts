// What an in-place rollout stores about each replica, so that any leader can roll the replica back.
import { isDeepStrictEqual } from 'node:util';
import { buildCapture, nameCapture, rolloutSnapshotLabel } from '../../api/capture/build-capture.ts';
import { parseBytes } from '../../api/formats/quantity.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type {
  InstanceSet,
  InstanceSetStatusRollout,
  InstanceSetStatusRolloutReplica,
} from '../../api/generated/instance-set.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { withTemplateRevision, buildReplica, readTemplateHash } from '../../api/instance/instance-set.ts';
import { findRootDisk } from '../../api/instance/root-disk.ts';
import { templateHashLabel } from '../../api/instance/set-marks.ts';
import { exitAnnotation, hasExited } from '../../api/instance/should-run.ts';
import { updateReplica } from '../../api/instance/update-replica.ts';
import { withoutOneShotRequests } from '../../api/instance/without-one-shot-requests.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { hasDurationElapsed } from './pace.ts';
import { isServing, withAnnotations } from './replica-state.ts';
import type { RolloutInput } from './rollout-step.ts';

export type Rollout = InstanceSetStatusRollout;
export type ReplicaRecord = InstanceSetStatusRolloutReplica;

/**
 * An instance annotation with the ID of the rollout that changed the instance. It is written and
 * removed together with the spec.
 */
const rolloutAnnotation = 'muster.dev/rollout';

export function isChangedByRollout({ id }: Rollout, { metadata }: Instance): boolean {
  return metadata.annotations?.[rolloutAnnotation] === id;
}

/** Also starts a replica that has exited, because its former spec may have caused the exit. */
export function markChangedByRollout(replica: Instance, rollout: Rollout | undefined): Instance {
  return withAnnotations(replica, {
    [rolloutAnnotation]: rollout?.id,
    ...(hasExited(replica) && { [exitAnnotation]: replica.status?.exit?.id }),
  });
}

export function recordReplica(set: InstanceSet, replica: Instance): ReplicaRecord {
  const { name, uid = '' } = replica.metadata;
  const hash = readTemplateHash(replica) ?? '';
  const base = readTemplateSpec(set, hash, name);
  const own = withoutOneShotRequests(replica.spec);
  const fields = Object.keys({ ...base, ...own }) as (keyof InstanceSpec)[]; // the keys of two specs
  const overrides = fields
    .filter((key) => !isDeepStrictEqual(base[key], own[key]))
    .map((key) => [key, own[key] ?? null]);
  return {
    name,
    uid,
    hash,
    wasReady: isServing(replica),
    ...(overrides.length > 0 && { overrides: JSON.stringify(Object.fromEntries(overrides)) }),
    ...(replica.status?.imageDigest !== undefined && { diskID: readDiskID(replica) }),
  };
}

/**
 * Returns the replica with its pre-rollout spec and labels. Fields that request disk operations keep their current values,
 * because reverting them could erase the disk.
 */
export function revertReplica(set: InstanceSet, replica: Instance, record: ReplicaRecord): Instance {
  const { from, renamedFrom, rebuild, restore, moveToPool, hold, live, image } = replica.spec;
  const fields: Record<string, unknown> = {
    ...readTemplateSpec(set, record.hash, record.name),
    ...(JSON.parse(record.overrides ?? '{}') as InstanceSpec), // written by recordReplica
    from,
    renamedFrom,
    rebuild,
    restore,
    moveToPool,
    hold,
    live,
    ...(replica.status?.imageDigest !== undefined && { image }),
  };
  const spec = Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== null && value !== undefined),
  );
  const { metadata } = updateReplica(withTemplateRevision(set, record.hash) ?? set, replica);
  const labels = { ...metadata.labels, [templateHashLabel]: record.hash };
  return markChangedByRollout(
    { ...replica, metadata: { ...metadata, labels }, spec: keepRootSize(spec, replica.spec) },
    undefined,
  );
}

/** A root disk that has grown cannot shrink in a VM or under a storage quota, so the former size would fail the rollback. */
function keepRootSize(former: InstanceSpec, present: InstanceSpec): InstanceSpec {
  const spec = structuredClone(former);
  const [root, grown] = [spec, present].map(({ devices = {} }) =>
    findRootDisk(new Map(Object.entries(devices))),
  );
  if (root?.size !== undefined && grown?.size !== undefined && parseBytes(grown.size) > parseBytes(root.size))
    root.size = grown.size;
  return spec;
}

function readTemplateSpec(set: InstanceSet, hash: string, name: string): InstanceSpec {
  const former = withTemplateRevision(set, hash);
  return former === undefined ? {} : withoutOneShotRequests(buildReplica(former, name).spec);
}

export function buildSnapshot({ set, nowMs }: RolloutInput, { id }: Rollout, name: string): Snapshot {
  const { name: owner, namespace = '' } = set.metadata;
  const spec = {
    description: `Before a rollout of InstanceSet ${owner}`,
    ...(set.spec.updateStrategy?.withVolumes === false && { withVolumes: false }),
  };
  return buildCapture({ purpose: 'rollout', id, owner, namespace, nowMs, spec }, { kind: 'Instance', name });
}

export function findSnapshot(
  { set, listSnapshots }: RolloutInput,
  rollout: Rollout,
  instance: string,
): Snapshot | undefined {
  const name = nameCapture({ purpose: 'rollout', id: rollout.id }, { kind: 'Instance', name: instance });
  // Checks the label, because a user can create a snapshot with this name but cannot set the label.
  return listSnapshots(instance).find(
    ({ metadata }) => metadata.name === name && metadata.labels?.[rolloutSnapshotLabel] === set.metadata.name,
  );
}

/** Starts the replica's progress deadline, keeps it running, or cancels it. */
export function trackDeadline(
  { coldStartedMs = 0, nowMs }: RolloutInput,
  record: ReplicaRecord,
  isRunning: boolean,
): ReplicaRecord {
  const { unreadySince: stored, ...rest } = record;
  // The time in which all hosts were off does not count, because a rollback discards what the replicas have written.
  const sinceMs = Math.max(stored === undefined ? nowMs : Date.parse(stored), coldStartedMs);
  return isRunning ? { ...rest, unreadySince: formatTimestamp(sinceMs) } : rest;
}

export function isOverdue({ settings, nowMs }: RolloutInput, { unreadySince }: ReplicaRecord): boolean {
  return hasDurationElapsed(unreadySince, settings.deadlineMs, nowMs);
}

export function withoutTimes({
  readySince: _ready,
  unreadySince: _unready,
  ...rest
}: ReplicaRecord): ReplicaRecord {
  return rest;
}
