import { findInconsistency } from '../../../api/capture/consistency.ts';
import { addDuration } from '../../../api/formats/duration.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { snapshots } from '../../../api/generated/resources.ts';
import type { Snapshot, SnapshotOf } from '../../../api/generated/snapshot.ts';
import { systemClock } from '../../../base/clock.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { createObject } from '../../shared/create-object.ts';
import { waitForSnapshot } from './snapshot-access.ts';

export interface SnapshotRequest {
  readonly of: SnapshotOf;
  /** The name of the Snapshot object. */
  readonly name: string;
  /** How long to keep the snapshot. The default is forever. */
  readonly expiry?: string | undefined;
  readonly stateful?: boolean | undefined;
  readonly withVolumes?: boolean | undefined;
}

/** Creates a Snapshot, and waits until the snapshot has been taken. */
export async function takeSnapshotOf(
  connection: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  { of, name, expiry, stateful, withVolumes }: SnapshotRequest,
): Promise<Snapshot> {
  const endMs = expiry === undefined ? undefined : addDuration(systemClock.now(), expiry);
  const spec = {
    of,
    stateful,
    withVolumes,
    ...(endMs === undefined ? {} : { expiresAt: formatTimestamp(endMs) }),
  };
  const created = await createObject(connection, snapshots, name, { spec });
  const taken = await waitForSnapshot(connection, created).catch(async (error: unknown) => {
    // A group is never retried, so its Snapshots would only block the name and use up a quota.
    if (created.spec.withVolumes === true && !connection.signal.aborted)
      await connection.clusterApi
        .delete(snapshots, created.metadata, { uid: created.metadata.uid ?? '' }, connection.signal)
        .catch(() => undefined);
    throw error;
  });
  warnOfInconsistency(taken);
  return taken;
}

export function warnOfInconsistency({ metadata, status }: Snapshot): void {
  const flaw = findInconsistency(status?.capture);
  if (flaw !== undefined) console.error(`Warning: snapshot ${metadata.name}: ${flaw}`);
}
