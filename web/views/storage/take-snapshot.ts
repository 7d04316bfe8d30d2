import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { nameSnapshot } from '../../../src/api/storage/snapshot-names.ts';
import { nameVolumeSnapshot } from '../../../src/api/storage/snapshot-source.ts';
import { create } from '../../api/write.ts';

const dayMs = 86_400_000;

function nameSnapshotOf(
  { kind, name }: { readonly kind: string; readonly name: string },
  snapshot: string,
): string {
  return kind === 'Instance'
    ? nameSnapshot({ instance: name, snapshot })
    : nameVolumeSnapshot(name, snapshot);
}

/** Of an instance or a volume. Without days it is kept for ever. */
export function takeSnapshot(
  { kind, metadata }: KubernetesObject,
  snapshot: string,
  days?: number,
): Promise<Snapshot> {
  const { name, namespace = '' } = metadata;
  const isInstance = kind === 'Instance';
  return create(snapshots, {
    metadata: {
      namespace,
      name: nameSnapshotOf({ kind, name }, snapshot),
    },
    spec: {
      of: { kind: isInstance ? 'Instance' : 'StorageVolume', name },
      expiresAt: days === undefined ? undefined : formatTimestamp(Date.now() + days * dayMs),
    },
  });
}
