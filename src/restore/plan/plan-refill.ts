// A refill restores the disks of objects that already exist, as after the restore of a whole cluster. It never
// overwrites a disk.
import { isRestoreFinished } from '../../api/cluster/backup.ts';
import { withoutWitnesses, isWitness } from '../../api/cluster/witness.ts';
import { isTrue } from '../../api/conditions.ts';
import type { BackupRestore, BackupRestoreItem } from '../../api/generated/backup-restore.ts';
import type { Member } from '../../api/generated/member.ts';
import { members, storagePools } from '../../api/generated/resources.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { identityOf } from '../../api/identity.ts';
import { describeMissingDisk } from '../../api/storage/describe-unusable-disk.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { findObject } from '../kinds.ts';
import { isInstance, type RestorePlanFacts, type InstanceOrVolume } from './restore-plan.ts';

export interface RefillFacts extends Pick<RestorePlanFacts, 'members' | 'pools'> {
  readonly disks: readonly InstanceOrVolume[];
  readonly restores: readonly BackupRestore[];
}

/** Returns the shared pools to recreate first. Throws if the request does not fit the cluster. */
export function planRefill({ spec, status }: BackupRestore, facts: RefillFacts): readonly StoragePool[] {
  // Validate the replacements only in the first attempt. Later, `planBackupOfferToMember` checks the members for each disk.
  for (const [lost, target] of Object.entries(status?.phase === undefined ? (spec.replace ?? {}) : {})) {
    if (!isKnown(lost, facts))
      throw new Error(
        `${lost} cannot be replaced: it is not a member, and no instance or volume is assigned to it`,
      );
    if (!isLost(facts.members, lost)) throw new Error(`${lost} is online, so its instances are not lost`);
    if (!isOnlineOrEvacuated(facts.members, target))
      throw new Error(`${target} cannot replace ${lost}: it does not exist, is not online, or is a witness`);
  }
  return (spec.newPools ?? []).flatMap((name) => {
    const pool = findObject(facts.pools, storagePools, name);
    if (pool === undefined || !isSharedDriver(pool.spec.driver))
      throw new Error(`there is no shared pool ${name}; a new host creates its local pools automatically`);
    const parts = pool.status?.members ?? [];
    return parts.some((part) => part.state === 'Created' && isOnlineOrEvacuated(facts.members, part.name))
      ? []
      : [pool];
  });
}

/**
 * Whether the request may name this member. A removed member still counts after an accepted restore has reassigned its
 * disks, so that the command can be repeated.
 */
function isKnown(member: string, facts: RefillFacts): boolean {
  return (
    facts.members.some(({ metadata }) => metadata.name === member) ||
    facts.disks.some(({ status }) => status?.member === member) ||
    facts.restores.some(
      ({ spec, status }) => status?.items !== undefined && Object.hasOwn(spec.replace ?? {}, member),
    )
  );
}

/** A member that has not joined since the cluster was restored has no ID. */
function isLost(all: readonly Member[], name: string): boolean {
  const member = findObject(all, members, name);
  return member?.status?.id === undefined || isMemberOffline(member) || isWitness(member);
}

/** A member that was removed, or has not joined since the cluster was restored, cannot report that a disk is missing. */
export function describeDiskOfLostMember(disk: InstanceOrVolume, all: readonly Member[]): string | undefined {
  const { member } = disk.status ?? {};
  const hasLocalDisk = isInstance(disk)
    ? disk.status?.imageDigest !== undefined && disk.status.sharedPool === undefined
    : disk.status?.path !== undefined && disk.status.scope !== 'Cluster';
  if (member === undefined || !hasLocalDisk || findObject(all, members, member)?.status?.id !== undefined)
    return undefined;
  return `${describeMissingDisk(disk)}, which was on the lost member ${member}`;
}

/** Whether the member can take disks. Unlike `isOnline`, this includes an evacuated member. */
export function isOnlineOrEvacuated(all: readonly Member[], name: string): boolean {
  const { status } = findObject(withoutWitnesses(all), members, name) ?? {};
  return status?.id !== undefined && isTrue(status, 'Online');
}

/**
 * Finds other unfinished refills of the same objects. They would overwrite each other's `status.recovery`, so the newer one
 * takes over once it is accepted.
 */
export function findConflicts(
  restore: BackupRestore,
  all: readonly BackupRestore[],
): Record<'newer' | 'older', BackupRestore | undefined> {
  const uids = new Set(restore.spec.items?.map(({ uid }) => uid));
  const rank = ({ metadata }: BackupRestore): string =>
    `${metadata.creationTimestamp ?? ''} ${metadata.name}`;
  const rivals = all.filter(
    (one) => !isRestoreFinished(one) && one.spec.items?.some(({ uid }) => uids.has(uid)) === true,
  );
  return {
    older: rivals.find((one) => rank(one) < rank(restore)),
    newer: rivals.find((one) => rank(one) > rank(restore) && one.status?.phase !== undefined),
  };
}

/** Returns the objects that the items stand for, or that have taken their place by a rename or under their name. */
export function selectRefillScope(
  items: readonly BackupRestoreItem[],
  disks: readonly InstanceOrVolume[],
): readonly InstanceOrVolume[] {
  const keys = new Set(
    items.flatMap(({ kind, namespace, name, uid }) => [name, uid].map((id) => `${kind}/${namespace}/${id}`)),
  );
  return disks.filter(({ kind, metadata }) =>
    [metadata.name, identityOf(metadata)].some((id) => keys.has(`${kind}/${metadata.namespace ?? ''}/${id}`)),
  );
}

/** Returns the changes that offer the backup to the disk's member, or to the member that replaces it. */
export function planBackupOfferToMember(
  { metadata: { uid }, spec: restore }: BackupRestore,
  digest: string,
  disk: InstanceOrVolume,
  all: readonly Member[],
): { readonly spec?: object | undefined; readonly status: object } {
  const { member: former = '', epoch = 0 } = disk.status ?? {};
  const member = new Map(Object.entries(restore.replace ?? {})).get(former) ?? former;
  if (member !== former && !isLost(all, former))
    throw new Error(`${former} is online again, so it is not replaced`);
  if (!isOnlineOrEvacuated(all, member))
    throw new Error(
      `its member ${member} does not exist or is offline, or is a witness: join a host under that name, or pass --replace ${former}=MEMBER`,
    );
  const offer = { recovery: { backup: restore.backup, digest }, ...(isInstance(disk) && { setBackID: uid }) };
  if (member === former) return { status: offer };
  // If the lost member returns, the higher epoch makes it keep its disk as a stray.
  const status = { ...offer, member, epoch: epoch + 1, move: null };
  return isInstance(disk)
    ? {
        spec: disk.spec.placement?.member === former ? { placement: { member } } : undefined,
        status: { ...status, evacuation: null },
      }
    : {
        spec: disk.spec.member === former ? { member } : undefined,
        status: { ...status, formerMembers: null },
      };
}
