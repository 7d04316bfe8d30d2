import { formatTimestamp } from '../../../src/api/formats/timestamp.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { nameSnapshotOf } from '../../../src/api/storage/snapshot-names.ts';
import { create } from '../../objects/commit.tsx';

const dayMs = 86_400_000;

/** Snapshots an instance or a volume. Without `days`, the snapshot never expires. */
export function takeSnapshot(
  { kind, metadata }: KubernetesObject,
  snapshot: string,
  days?: number,
  withVolumes?: false,
): Promise<Snapshot> {
  const { name, namespace = '' } = metadata;
  const of = { kind: kind === 'Instance' ? kind : 'StorageVolume', name } as const;
  return create(snapshots, {
    metadata: { namespace, name: nameSnapshotOf(of, snapshot) },
    spec: {
      of,
      withVolumes,
      expiresAt: days === undefined ? undefined : formatTimestamp(Date.now() + days * dayMs),
    },
  });
}
