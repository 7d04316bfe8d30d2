import { join } from 'node:path';
import { allowsPrivileged } from '../../api/instance/host-access.ts';
import { clusterName } from '../../api/names.ts';
import { findSource } from '../../api/storage/snapshot-source.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import {
  listKeysWhere,
  initialKeys,
  ownKeys,
  type KeyStream,
  mergeKeys,
  relatedKeys,
} from '../../runtime/key-stream.ts';
import type { WorkQueue } from '../../runtime/work-queue.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { parseInstanceHostName } from '../shared/instance-names.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { BackupCommands, type PendingCommand } from '../snapshot/backup-commands.ts';
import { createSnapshotAgent } from '../snapshot/snapshot-agent.ts';
import { SnapshotGroups } from '../snapshot/snapshot-groups.ts';
import type { SourceDiskDeps } from '../snapshot/source-disk.ts';
import type { DiskOwner } from '../trash/build-item.ts';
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
  // A swap can bring back snapshots that were reported as lost.
  const onSwap = <T extends DiskOwner>(owners: Informer<T>): KeyStream =>
    relatedKeys(owners, ({ before, after }) =>
      before?.status?.swap?.phase === after?.status?.swap?.phase
        ? []
        : listKeysWhere(snapshots, (one) => findSource(one)?.uid === after?.metadata.uid),
    );
  return {
    snapshots: {
      queue: snapshotQueue,
      keys: mergeKeys(ownKeys(snapshots), onSwap(informers.instances), onSwap(informers.volumes)),
    },
    backupCommands: { queue: commandQueue, keys: initialKeys(interrupted) },
  };
}
