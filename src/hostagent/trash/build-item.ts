import { backupLabel } from '../../api/cluster/backup.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { trashItems } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { TrashItem, TrashItemSpec } from '../../api/generated/trash-item.ts';
import { buildTargetReference } from '../../api/operation.ts';
import { shortNameOf, standbyLabel } from '../../api/storage/snapshot-names.ts';
import { trimOldestSnapshotSettings } from '../../api/storage/snapshot-settings.ts';
import { trashFinalizer, neverExpires } from '../../api/storage/trash.ts';
import type { ItemLinks } from '../../api/storage/volume-links.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { uidOf } from '../shared/agent-tools.ts';

export type DiskOwner = Instance | StorageVolume;

export interface Erasure extends Pick<
  TrashItemSpec,
  'disk' | 'erasedBy' | 'group' | 'member' | 'pool' | 'reason' | 'sizeBytes'
> {
  readonly snapshots: readonly Snapshot[];
  readonly links?: ItemLinks | undefined;
  readonly nowMs: number;
  readonly retentionHours: number;
}

const maxSnapshots = 1_000;
const maxSettingsChars = 256 * 1_024;

/** Builds the TrashItem for a disk. Its name derives from the disk, so that a retry finds the item of the first attempt. */
export function buildItem(
  owner: DiskOwner,
  { snapshots, links, nowMs, retentionHours, ...erasure }: Erasure,
): TrashItem {
  const { namespace = 'default' } = owner.metadata;
  const { apiVersion, kind } = trashItems;
  // The timestamp has milliseconds, because it decides which of two items is the newest.
  const erasedAt = new Date(nowMs).toISOString();
  return {
    apiVersion,
    kind,
    metadata: {
      namespace,
      name: nameItem(owner, erasure),
      finalizers: [trashFinalizer],
    },
    spec: {
      ...erasure,
      of: { ...buildTargetReference(owner), namespace },
      erasedBy: erasure.erasedBy?.slice(0, 1_024),
      erasedAt,
      inUseSince: owner.status?.diskSince ?? owner.metadata.creationTimestamp,
      expiresAt:
        erasure.reason === 'Stray' ? neverExpires : formatTimestamp(nowMs + retentionHours * 3_600_000),
      // The links are in the manifest, because members of every release store that unchanged.
      manifest: JSON.stringify({ ...describeOwner(owner), links }),
      snapshots: trimOldestSnapshotSettings(
        snapshots.flatMap((one) => describeSnapshot(one, erasedAt)).slice(0, maxSnapshots),
        maxSettingsChars,
      ),
    },
  };
}

export function nameItem(
  { metadata: { name } }: DiskOwner,
  { disk, member, reason }: Pick<Erasure, 'disk' | 'member' | 'reason'>,
): string {
  // Several members can have a disk of one name, of which all but one are strays.
  const id = reason === 'Stray' ? sha256Hex(`${disk} ${member ?? ''}`) : disk;
  return `${name.slice(0, 100).replace(/[.-]+$/, '')}-${id.slice(-8)}`;
}

/** Returns the fields of the disk's owner that a restore reads. */
function describeOwner({ apiVersion, kind, metadata, spec, status = {} }: DiskOwner): object {
  const { name, namespace, uid, labels, annotations, creationTimestamp } = metadata;
  const kept = Object.entries(status).filter(([field]) =>
    ['epoch', 'imageDigest', 'member', 'path', 'scope', 'type'].includes(field),
  );
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, uid, labels, annotations, creationTimestamp },
    spec,
    status: Object.fromEntries(kept),
  };
}

export function isTemporary({ metadata: { labels = {} } }: Snapshot): boolean {
  return backupLabel in labels || standbyLabel in labels;
}

/** A temporary snapshot is listed as expired, so that a restore removes it from the pool. */
function describeSnapshot(snapshot: Snapshot, erasedAt: string): NonNullable<TrashItemSpec['snapshots']> {
  const { metadata, spec, status } = snapshot;
  const {
    name,
    uid,
    takenAt = status?.takenAt,
    sequence = status?.sequence,
  } = spec.renamedFrom ?? { name: metadata.name, uid: uidOf(snapshot) };
  if (takenAt === undefined) return [];
  return [
    {
      name: shortNameOf(snapshot),
      takenAt,
      sequence,
      expiresAt: isTemporary(snapshot) ? erasedAt : spec.expiresAt,
      description: spec.description?.slice(0, 256),
      settings: spec.settings,
      capture: status?.capture,
      storedName: name,
      storedUID: uid,
    },
  ];
}
