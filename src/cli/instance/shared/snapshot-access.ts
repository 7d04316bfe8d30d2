import { describeCapture } from '../../../api/capture/consistency.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { snapshots } from '../../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { selectSnapshots, shortNameOf } from '../../../api/storage/snapshot-names.ts';
import { describeSnapshotSource } from '../../../api/storage/snapshot-source.ts';
import { formatTable } from '../../../base/format-table.ts';
import { waitUntil, type WaitCheck } from '../../../runtime/wait-for.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { noteWorkContinuesOnInterrupt } from '../../shared/interrupt-note.ts';
import { isWorthShowing, openProgressLine } from '../../shared/progress-line.ts';
import { UsageError } from '../../../base/usage-error.ts';

type Source = Pick<Instance | StorageVolume, 'kind' | 'metadata'>;

/** Returns the snapshots oldest first, without the one that exists only for a standby copy. */
export async function listSnapshots(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  { kind, metadata: { name, namespace = '' } }: Source,
): Promise<readonly Snapshot[]> {
  const { items } = await clusterApi.list(
    snapshots,
    { namespace, fieldSelector: `spec.of.name=${name}` },
    signal,
  );
  return selectSnapshots(items, kind);
}

export async function getSnapshot(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  source: Source,
  snapshot: string,
): Promise<Snapshot> {
  const known = await listSnapshots(connection, source);
  const found = known.find((one) =>
    [shortNameOf(one), `${source.metadata.name}/${shortNameOf(one)}`, one.metadata.name].includes(snapshot),
  );
  if (found !== undefined) return found;
  const names = known.map(shortNameOf).join(', ') || 'none';
  const of: SnapshotOf = {
    kind: source.kind === 'StorageVolume' ? source.kind : 'Instance',
    name: source.metadata.name,
  };
  throw new UsageError(`${describeSnapshotSource(of)} has no snapshot "${snapshot}"; available: ${names}`);
}

/** Waits until the snapshot is taken. */
export async function waitForSnapshot(
  connection: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  created: Snapshot,
): Promise<Snapshot> {
  const { name } = created.metadata;
  const startMs = performance.now();
  using _ = noteWorkContinuesOnInterrupt(
    'the snapshot',
    `kubectl delete snapshot -n ${created.metadata.namespace ?? ''} ${name}`,
  );
  using line = openProgressLine();
  const check: WaitCheck<Snapshot> = (seen) => {
    if (isTrue(seen.status, 'Ready')) return true;
    const state = `${name}: ${explainSnapshot(seen)}`;
    if (isTrue(seen.status, 'Stalled')) throw new Error(state);
    if (isWorthShowing(performance.now() - startMs)) line.show(state);
    return state;
  };
  return await waitUntil(connection, snapshots, created, check, {
    stallMs: Infinity,
    rereads: true,
    explainDeletion: () => new Error(`${name} was deleted while this command waited for it`),
  });
}

export function explainSnapshot({ status }: Snapshot): string {
  return findCondition(status, 'Ready')?.message ?? 'its member has not taken it yet';
}

/** Formats the snapshot table of `lxc info`, or returns an empty string if there are none. */
export function describeSnapshots(known: readonly Snapshot[]): string {
  if (known.length === 0) return '';
  const rows = known.map((one) => [
    shortNameOf(one),
    describeTaken(one),
    one.spec.expiresAt ?? 'never',
    describeCapture(one.status?.capture),
  ]);
  return `\nSnapshots:\n${formatTable(['NAME', 'TAKEN AT', 'EXPIRES AT', 'CONSISTENCY'], rows)}\n`;
}

function describeTaken(snapshot: Snapshot): string {
  const takenAt = snapshot.status?.takenAt;
  if (takenAt === undefined) return `not yet: ${explainSnapshot(snapshot)}`;
  return snapshot.spec.stateful === true ? `${takenAt} with memory` : takenAt;
}
