import { join } from 'node:path';
import { allowsPrivileged } from '../../api/instance/host-access.ts';
import { clusterName } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { initialKeys, ownKeys } from '../../runtime/key-stream.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import type { AgentInformers } from '../informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { parseInstanceHostName } from '../instance/names.ts';
import { createRecordStore } from '../record-store.ts';
import { BackupCommands, type PendingCommand } from '../snapshot/backup-commands.ts';
import { createSnapshotAgent } from '../snapshot/snapshot-agent.ts';
import { SnapshotGroups } from '../snapshot/snapshot-groups.ts';
import type { SourceDiskDeps } from '../snapshot/source-disk.ts';
import { queueOf, type LoopDeps } from './loop.ts';

/** One loop takes and deletes snapshots. The other runs the "after" commands of backups that were interrupted. */
export function createSnapshotLoops(
  deps: LoopDeps,
  informers: AgentInformers,
  stores: Pick<SourceDiskDeps, 'records' | 'volumeRecords'> & { readonly disks: InstanceDisks },
) {
  const { host } = deps;
  const { images, instances: placed, leaving, profiles, snapshots, volumes } = informers;
  const shared = {
    ...deps,
    ...stores,
    images,
    leaving,
    placed,
    profiles,
    snapshots,
    volumes,
    instances: host.instances,
    wake: (key: string) => snapshotQueue.add(key),
  };
  const pending = createRecordStore<PendingCommand>(join(host.places.records, 'backup-commands'));
  const commands = new BackupCommands({ ...shared, pending, retry: (name) => commandQueue.add(name) });
  const commandQueue: WorkQueue = queueOf(
    deps,
    'backup commands',
    4,
    (name, signal) => commands.recover(name, signal),
    (name) => parseInstanceHostName(name)?.namespace ?? '',
  );
  const snapshotQueue: WorkQueue = queueOf(
    deps,
    'snapshots',
    2,
    createSnapshotAgent({
      ...shared,
      store: host.imageStore,
      groups: new SnapshotGroups({ ...shared, commands }),
      allowsPrivileged: (namespace) => allowsPrivileged(informers.clusters.get(clusterName), namespace),
    }),
  );
  const interrupted = pending.list().catch((error: unknown) => {
    deps.logger.warn(
      { error: describeError(error) },
      'cannot list the backup commands that were interrupted',
    );
    return [];
  });
  return {
    snapshots: { queue: snapshotQueue, keys: ownKeys(snapshots) },
    backupCommands: { queue: commandQueue, keys: initialKeys(interrupted) },
  };
}
