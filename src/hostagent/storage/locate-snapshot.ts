import { backupLabel } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { uidOf } from '../shared/agent-tools.ts';
import { instanceHostName, storageVolumeName, volumeName } from '../shared/instance-names.ts';
import type { SnapshotRef } from './driver.ts';

// On disk, the volume and snapshot names form one file name, joined by "@", with the prefix ".new-" until it is complete.
const maxBytes = 255 - '.new-@'.length;

/** Returns a snapshot's name on its host, or undefined until the UID of its source has been recorded. */
export function locateSnapshot(snapshot: Snapshot): SnapshotRef | undefined {
  const source = findSource(snapshot);
  if (source === undefined) return undefined;
  const { namespace = 'default' } = snapshot.metadata;
  const { name, uid } = snapshot.spec.renamedFrom ?? { name: snapshot.metadata.name, uid: uidOf(snapshot) };
  // Includes a hash of the UID, because a later snapshot with the same name has other content.
  const digest = sha256Hex(uid).slice(0, 12);
  const nameOwner = snapshot.spec.of.kind === 'Instance' ? instanceHostName : storageVolumeName;
  const volume = volumeName(nameOwner(namespace, source.name), source.uid);
  const capacity = maxBytes - volume.length - `_${digest}`.length;
  const isTracked = snapshot.metadata.labels?.[backupLabel] !== undefined;
  return { volume, snapshot: `${name.slice(0, capacity)}_${digest}`, ...(isTracked && { isTracked }) };
}

/** Whether the snapshot is missing from its pool, as it is after a healing from a standby copy. */
export function isSnapshotGone({ status }: Snapshot): boolean {
  return findCondition(status, 'Ready')?.reason === 'Gone';
}
