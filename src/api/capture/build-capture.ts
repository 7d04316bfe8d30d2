// A capture is the Snapshots that take an instance's disks at one instant. Every copy of a disk in use begins with one.
import { backupLabel } from '../cluster/backup.ts';
import { formatTimestamp } from '../formats/timestamp.ts';
import { snapshots } from '../generated/resources.ts';
import type { Snapshot, SnapshotOf, SnapshotSpec } from '../generated/snapshot.ts';
import { transferLabel } from '../link/replica.ts';
import { exportedAnnotation } from '../storage/snapshot-content.ts';
import { nameSnapshotOf, standbyLabel } from '../storage/snapshot-names.ts';

/** A snapshot label with the name of the set that deletes the snapshot when its rollout ends. */
export const rolloutSnapshotLabel = 'muster.dev/rollout-of';

/** A label on the Snapshots that count against no quota. The API accepts it only from Muster itself. */
export const temporaryLabel = 'muster.dev/temporary';

interface Rules {
  /** Begins the name of each Snapshot. Members and linked clusters of earlier releases rely on it. */
  readonly prefix: string;
  /** The reserved label by which the owner finds the Snapshots. */
  readonly label?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /** The expiry, for an owner that may die before it deletes them. It exceeds the owner's own deadline. */
  readonly days?: number;
  /** Runs the commands in `spec.backup`. */
  readonly hasHooks?: true;
  /** The Snapshots belong to the user, and count against a quota. */
  readonly isLasting?: true;
}

export const capturePurposes = {
  backup: { prefix: 'backup-tmp', label: backupLabel, days: 8, hasHooks: true },
  copy: { prefix: 'copy', days: 8 },
  export: { prefix: 'export', annotations: { [exportedAnnotation]: 'true' }, days: 8 },
  publish: { prefix: 'publish', days: 8 },
  rollout: { prefix: 'rollout', label: rolloutSnapshotLabel },
  schedule: { prefix: 'auto', isLasting: true },
  standby: { prefix: 'standby', label: standbyLabel },
  transfer: { prefix: 'transfer', label: transferLabel, days: 14 },
} satisfies Record<string, Rules>;

export interface CaptureName {
  readonly purpose: keyof typeof capturePurposes;
  /** Tells this capture from others of the same disk. A new leader must find the same one. */
  readonly id: string;
}

export interface CaptureRequest extends CaptureName {
  readonly namespace: string;
  /** The value of the purpose's label. */
  readonly owner?: string;
  readonly nowMs: number;
  /** With `withVolumes`, the cluster adds the Snapshots of the instance's volumes, and deletes them with this one. */
  readonly spec?: Pick<SnapshotSpec, 'capture' | 'description' | 'expiresAt' | 'from' | 'withVolumes'>;
}

export function nameCapture({ purpose, id }: CaptureName, of: SnapshotOf): string {
  return nameSnapshotOf(of, `${capturePurposes[purpose].prefix}-${id}`);
}

/** Builds the capture of one instance or volume. A member takes it as a group of one. */
export function buildCapture(request: CaptureRequest, { kind, name }: SnapshotOf): Snapshot {
  const { purpose, namespace, owner = '', nowMs, spec } = request;
  const { label, annotations, days, isLasting }: Rules = capturePurposes[purpose];
  const labels = { ...(label !== undefined && { [label]: owner }), [temporaryLabel]: 'true' };
  const of = { kind, name };
  return {
    apiVersion: snapshots.apiVersion,
    kind: snapshots.kind,
    metadata: {
      namespace,
      name: nameCapture(request, of),
      ...(isLasting === undefined && { labels }),
      ...(annotations && { annotations }),
    },
    spec: {
      of,
      ...(days !== undefined && { expiresAt: formatTimestamp(nowMs + days * 86_400_000) }),
      ...spec,
    },
  };
}

/** Builds the capture of these disks, which are on one member. */
export function buildGroupCapture(
  request: CaptureRequest,
  disks: readonly SnapshotOf[],
): readonly Snapshot[] {
  const parts = disks.map((of) => buildCapture(request, of));
  const { hasHooks }: Rules = capturePurposes[request.purpose];
  if (parts.length === 1 && hasHooks === undefined) return parts;
  const group = parts.map(({ metadata }) => metadata.name);
  return parts.map((part) => ({ ...part, spec: { ...part.spec, group } }));
}

function findRules({ labels = {} }: Snapshot['metadata']): Rules | undefined {
  return Object.values<Rules>(capturePurposes).find(({ label }) => label !== undefined && label in labels);
}

/** Whether a backup, a rollout, a standby copy or a Transfer deletes the Snapshot when it ends. */
export function isManagedSnapshot(metadata: Snapshot['metadata']): boolean {
  return findRules(metadata) !== undefined;
}

/** Whether the Snapshot is one of those that each round of a standby copy or a backup takes and deletes. */
export function isRoutineSnapshot({ labels = {} }: Pick<Snapshot['metadata'], 'labels'>): boolean {
  return standbyLabel in labels || backupLabel in labels;
}

export function isTemporarySnapshot({ labels }: Pick<Snapshot['metadata'], 'labels'>): boolean {
  return labels?.[temporaryLabel] !== undefined;
}

export function withoutTemporaryLabel<T extends Pick<Snapshot['metadata'], 'labels'>>(metadata: T): T {
  const { labels: { [temporaryLabel]: _removed, ...labels } = {}, ...rest } = metadata;
  return (Object.keys(labels).length === 0 ? rest : { ...rest, labels }) as T; // `labels` is optional
}

/** A user's own `spec.group` runs the commands in `spec.backup`, as a backup does. */
export function runsBackupHooks({ metadata, spec }: Snapshot): boolean {
  return spec.group !== undefined && (!isManagedSnapshot(metadata) || findRules(metadata)?.hasHooks === true);
}
