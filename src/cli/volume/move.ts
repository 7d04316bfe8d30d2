import { findCondition, isTrue } from '../../api/conditions.ts';
import { storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { cannotMoveReason } from '../../api/placement/move.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { requireNamespace } from '../instance/shared/require-existing.ts';
import { runTransfer, hasLinkPrefix, transferVolume, type TransferFlags } from '../instance/transfer.ts';
import { UsageError } from '../../base/usage-error.ts';
import { noteOnInterrupt } from '../shared/interrupt-note.ts';
import { getVolume, requireVolumeDisk, requirePoolAndMember } from './volume-access.ts';
import { waitWithProgress } from '../shared/wait-until-ready.ts';

/**
 * `source` and `target` are `POOL/VOLUME`. A move to another member only changes `spec.member`, whereas a new name or
 * namespace needs a Transfer.
 */
export async function moveVolume(
  connection: ClusterConnection,
  source: string,
  target: string,
  flags: TransferFlags & { readonly destinationTarget?: string },
): Promise<void> {
  const { destinationTarget: member, targetProject: targetNamespace = connection.namespace } = flags;
  const isSameNamespace = targetNamespace === connection.namespace;
  if (hasLinkPrefix(source, target) && !isSameNamespace)
    throw new UsageError('--target-project cannot be used with a linked cluster');
  if (hasLinkPrefix(source, target)) return transferVolume(connection, 'Move', [source, target], flags);
  const [fromPool, fromName] = parseWord(source);
  const [pool, name] = parseWord(target);
  const volume = await getVolume(connection, fromPool, fromName, flags);
  requireVolumeDisk(volume);
  await requirePoolAndMember(connection, pool, member);
  if (isSameNamespace && name === fromName) {
    if (pool !== fromPool)
      throw new UsageError(
        `a volume needs another name in another pool, such as ${pool}/${name}-new; a second move can rename it`,
      );
    if (member === undefined)
      throw new UsageError('pass --destination-target MEMBER, --target-project or a new name');
    return moveToMember(connection, volume, member);
  }
  await requireNamespace(connection, targetNamespace);
  const of = { kind: 'StorageVolume', name: volume.metadata.name } as const;
  await runTransfer(connection, { of, targetNamespace, mode: 'Move', name, pool, member }, flags);
}

function parseWord(word: string): readonly [pool: string, name: string] {
  const [pool = '', name = '', ...more] = word.split('/');
  if (pool === '' || name === '' || more.length > 0)
    throw new UsageError('write POOL/VOLUME for both the source and the target');
  return [pool, name];
}

async function moveToMember(
  connection: ClusterConnection,
  volume: StorageVolume,
  member: string,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { name } = volume.metadata;
  const from = volume.status?.member;
  if (from === member) throw new UsageError(`volume ${name} is already on member ${member}`);
  const request = (to: string | undefined) =>
    clusterApi.mergePatch(storageVolumes, volume.metadata, { spec: { member: to ?? null } }, {}, signal);
  const follow = (changed: StorageVolume, isDone: (seen: StorageVolume) => boolean) =>
    waitWithProgress(
      connection,
      storageVolumes,
      changed,
      (seen) => findPlaced(seen) !== undefined && isDone(seen),
      () => false,
    );
  // `spec.member` already names the target, but the volume has followed an instance elsewhere. Clear the field first, because
  // only a change of it moves the volume back.
  if (volume.spec.member === member) await follow(await request(undefined), () => true);
  using _ = noteOnInterrupt(
    `the move of volume ${name} continues in the cluster; to cancel it, set its spec.member back to ${from ?? 'empty'}`,
  );
  const isRefused = (seen: StorageVolume): boolean => findPlaced(seen)?.reason === cannotMoveReason;
  const seen = await follow(await request(member), (one) => isRefused(one) || one.status?.member === member);
  if (isRefused(seen)) {
    await request(volume.spec.member === undefined ? undefined : from);
    throw new Error(
      `volume ${name} ${findPlaced(seen)?.message.replace(/; set spec\.member .*$/, '') ?? ''}`,
    );
  }
  await waitWithProgress(connection, storageVolumes, seen, (one) => isTrue(one.status, 'Ready'));
  console.error(`volume ${name} is on member ${member}`);
}

/** Returns the condition Placed if it is for the current generation. */
function findPlaced({ metadata, status }: StorageVolume) {
  const placed = findCondition(status, 'Placed');
  return placed?.observedGeneration === metadata.generation ? placed : undefined;
}
