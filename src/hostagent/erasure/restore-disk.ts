import type { Instance, InstanceRestore } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { formatKey } from '../../api/resource.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { locateSnapshot, isSnapshotGone } from '../storage/locate-snapshot.ts';
import type { Trash } from '../trash/trash.ts';
import type { InstanceDriver, InstanceObservation } from '../instance/driver.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import type { InstanceResolution } from '../instance/spec/resolve-instance.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import {
  mustReportOperationStarted,
  isSameRestore,
  readDiskRequests,
} from '../../api/storage/disk-requests.ts';

export interface RestoreDeps extends Pick<AgentTools, 'events'> {
  readonly disks: Pick<InstanceDisks, 'changeSnapshot'>;
  readonly driver: Pick<InstanceDriver, 'apply' | 'observe'>;
  readonly informers: { readonly snapshots: { readonly get: (key: string) => Snapshot | undefined } };
  readonly trash: Pick<Trash, 'keepReplaced'>;
  /** Begins or continues draining the instance's connections. Returns true while the instance may not stop yet. */
  readonly isDraining: (observed: InstanceObservation | undefined) => Promise<boolean>;
  /** Requeues the instance. */
  readonly wake: (hostName: string) => void;
}

/** Returns the restore request that is still pending. Only a disk that this host has recorded as created is overwritten. */
export function findPendingRestore(
  stored: Pick<Instance | StorageVolume, 'spec' | 'status'>,
  disk: Partial<Pick<DiskRecord, 'isMade' | 'restored'>> | undefined,
): InstanceRestore | undefined {
  const { restore } = readDiskRequests(stored);
  if (restore === undefined || disk?.isMade !== true) return undefined;
  return [disk.restored, stored.status?.restored].some((done) => isSameRestore(done, restore))
    ? undefined
    : restore;
}

export interface DiskRestoreRequest {
  readonly stored: Instance;
  readonly hostName: string;
  readonly volume: string;
  readonly pool: string;
  readonly sizeBytes: number | undefined;
  readonly volumes: DiskRecord['volumes'];
  readonly restore: InstanceRestore;
  /** Clears the recorded size limit, which the disk may lose from the first step on, even if the restore fails. */
  readonly forgetLimit: () => Promise<void>;
  /** Records the completed restore, before anything starts on the disk. */
  readonly remember: () => Promise<void>;
}

/** Kills the instance, whose current state is discarded anyway, and restores its disk from the snapshot. */
export async function restoreDisk(
  { disks, driver, events, informers, isDraining, trash, wake }: RestoreDeps,
  { stored, hostName, volume, pool, sizeBytes, volumes, restore, forgetLimit, remember }: DiskRestoreRequest,
  signal: AbortSignal,
): Promise<
  Extract<InstanceResolution, { kind: 'blocked' }> | { readonly kind: 'preparing'; readonly progress: string }
> {
  const { namespace = 'default', name } = stored.metadata;
  const snapshot = informers.snapshots.get(formatKey({ namespace, name: restore.snapshot }));
  const place = snapshot && locateSnapshot(snapshot);
  if (place?.volume !== volume || snapshot?.status?.takenAt === undefined || isSnapshotGone(snapshot)) {
    const message = `cannot restore snapshot ${restore.snapshot}: ${name} has no such snapshot`;
    return { kind: 'blocked', reason: 'SnapshotNotFound', message };
  }
  const doing = `restoring snapshot ${restore.snapshot}`;
  if (
    !(await killForDiskReplacement(
      { driver, events, isDraining },
      { stored, hostName },
      'Restoring',
      doing,
      signal,
    ))
  ) {
    return { kind: 'preparing', progress: `${doing}: stopping it` };
  }
  await forgetLimit();
  const former = { pool, volume, sizeBytes, links: { volumes } };
  const keeping = trash.keepReplaced(stored, former, 'Restored', restore.snapshot);
  const progress = disks.changeSnapshot(
    pool,
    { action: 'restoreSnapshot', ...place, keepAs: keeping.keepAs },
    {
      doing,
      sizeBytes,
      wake: () => {
        wake(hostName);
      },
      async after() {
        await keeping.record();
        await remember();
        events.record(stored, 'Normal', 'Restored', `was restored from snapshot ${restore.snapshot}`);
      },
    },
  );
  return { kind: 'preparing', progress };
}

/** Kills an instance whose disk is about to be replaced. Returns true once it is not running. */
export async function killForDiskReplacement(
  { driver, events, isDraining }: Pick<RestoreDeps, 'driver' | 'events' | 'isDraining'>,
  { stored, hostName }: Pick<DiskRestoreRequest, 'hostName' | 'stored'>,
  reason: string,
  doing: string,
  signal: AbortSignal,
): Promise<boolean> {
  if (mustReportOperationStarted(stored)) return false;
  const observed = await driver.observe(hostName, signal);
  if (observed?.state === 'Running' && !(await isDraining(observed))) {
    events.record(stored, 'Normal', reason, `stopped before ${doing}`);
    // A stop is requested first, so that the exit is not mistaken for a crash.
    await driver.apply({ action: 'requestStop', name: hostName }, signal);
    await driver.apply({ action: 'kill', name: hostName }, signal);
  }
  return observed === undefined || observed.state === 'Stopped';
}
