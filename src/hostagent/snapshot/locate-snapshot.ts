import type { Snapshot } from '../../api/generated/snapshot.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { uidOf } from '../agent-tools.ts';
import { instanceHostName, storageVolumeName, volumeName } from '../instance/names.ts';
import type { SnapshotRef } from '../storage/driver.ts';

// Both names are one on the disk, with "@" between them, and ".new-" before them until it is whole.
const mostBytes = 255 - '.new-@'.length;

/** What a snapshot is called on its host; undefined before anybody has said of which very object it is. */
export function locateSnapshot(snapshot: Snapshot): SnapshotRef | undefined {
  const source = findSource(snapshot);
  if (source === undefined) return undefined;
  const { namespace = 'default' } = snapshot.metadata;
  const { name, uid } = snapshot.spec.renamedFrom ?? { name: snapshot.metadata.name, uid: uidOf(snapshot) };
  // A later one of the same name holds something else.
  const digest = sha256Hex(uid).slice(0, 12);
  const nameOwner = snapshot.spec.of.kind === 'Instance' ? instanceHostName : storageVolumeName;
  const volume = volumeName(nameOwner(namespace, source.name), source.uid);
  const capacity = mostBytes - volume.length - `_${digest}`.length;
  return { volume, snapshot: `${name.slice(0, capacity)}_${digest}` };
}
