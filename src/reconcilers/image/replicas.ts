import { backupLabel } from '../../api/cluster/backup.ts';
import type { Image } from '../../api/generated/image.ts';
import { importingMemberOf, membersWithImage, isRefreshWanted } from '../../api/image/image-source.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import { blocked, type Step } from '../step.ts';
import { rankMembers } from './rank-members.ts';

export interface ReplicasDeps {
  /** Names of the members that are online. */
  readonly listOnlineMembers: () => readonly string[];
  readonly hasMember: (name: string) => boolean;
  readonly isWitness?: (name: string) => boolean;
  /** Members that run instances of this image. */
  readonly listUsingMembers: (image: Image) => readonly string[];
  /** The minimum number of copies. -1 means a copy on every member. */
  readonly minimalReplica: () => number;
}

/**
 * Decides which members must have a copy. Copies are only added: lowering the minimum deletes nothing, and an offline member
 * keeps its copy while another member gets one in its place.
 */
export const imageReplicasStep: Step<Draft<Image>, ReplicasDeps> = {
  condition: 'Replicated',
  progressReasons: ['Replicating'],
  run(draft, deps) {
    const online = deps.listOnlineMembers();
    const onlineNames = new Set(online);
    const isOnline = (name: string): boolean => onlineNames.has(name);
    const kept = new Set(keptMembers(draft, deps));
    const minimum = isStagedDisk(draft) ? 1 : deps.minimalReplica();
    const target = minimum < 0 ? online.length : Math.min(minimum, online.length);
    const missing = target - [...kept].filter(isOnline).length;
    const added =
      missing > 0
        ? rankMembers(
            draft,
            online.filter((name) => !kept.has(name)),
          ).slice(0, missing)
        : [];
    draft.status.wantedMembers = [...kept, ...added].toSorted();

    const ready = new Set(membersWithImage(draft).filter(isOnline));
    const message = `${ready.size} of ${target} members have it`;
    if (ready.size >= target) return { kind: 'settled', message };
    const waitingFor = draft.status.wantedMembers.filter((name) => isOnline(name) && !ready.has(name));
    return blocked('Replicating', `${message}; being copied to ${formatTruncatedNames(waitingFor)}`);
  },
};

/** A restore or an import deletes such an Image once it is unpacked, or lets it expire at once if an instance still needs it. */
function isStagedDisk({ metadata: { annotations, creationTimestamp, labels }, spec }: Draft<Image>): boolean {
  const isTemporary = spec.expiresAt !== undefined && spec.expiresAt !== creationTimestamp;
  return (
    labels?.[backupLabel] !== undefined || (annotations?.[exportedAnnotation] !== undefined && isTemporary)
  );
}

/** Returns the current members that were chosen before, have a copy, import the image or run instances of it. */
function keptMembers(
  draft: Draft<Image>,
  { hasMember, isWitness, listOnlineMembers, listUsingMembers }: ReplicasDeps,
): readonly string[] {
  const names = [
    ...membersWithImage(draft),
    importingMemberOf(draft) ?? '',
    ...(draft.status.wantedMembers ?? []),
  ];
  const isHost = (name: string): boolean => isWitness?.(name) !== true;
  // A member that has become a witness keeps its copy while no online host has one, or it is the source of updates.
  const isIrreplaceable = (name: string): boolean =>
    !membersWithImage(draft).some((holder) => listOnlineMembers().includes(holder)) ||
    (name === importingMemberOf(draft) && (draft.spec.autoUpdate === true || isRefreshWanted(draft)));
  const kept = names.filter(
    (name) => isHost(name) || (isIrreplaceable(name) && draft.status.wantedMembers?.includes(name) !== false),
  );
  return [...new Set([...kept, ...listUsingMembers(draft)])].filter(hasMember);
}
