import type { Instance, InstanceStatusMove } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import { findPhaseRule } from './move-phases.ts';

export type Move = InstanceStatusMove;
export type MovingVolume = NonNullable<Move['volumes']>[number];

/** A reason of the condition `Placed`: the spec names a member that the instance cannot move to. */
export const cannotMoveReason = 'CannotMove';

/**
 * A reason of the condition `Prepared`: the VM runs on the target of a live move, whose source has not released the shared
 * disks yet.
 */
export const liveMoveArrivingReason = 'Arriving';

/** Whether the move has been handed over. From then on the instance belongs to the target, and the move cannot be cancelled. */
export function isHandedOver(move: Move | undefined): boolean {
  return move?.phase === 'Starting';
}

/** Whether its member must neither run the instance nor change its disk, which another member or instance is taking over. */
export function isHeldForHandover({ status }: Pick<Instance, 'status'>): boolean {
  return findPhaseRule(status?.move?.phase)?.holdsStill === true || status?.renamedTo !== undefined;
}

/** Returns the shared pool in which the root disk stays during the move, without being copied. */
export function findUnchangedSharedPool({ status }: Pick<Instance, 'status'>): string | undefined {
  return status?.move?.pool === undefined ? status?.sharedPool : undefined;
}

/** Whether the target of its live move opens disks that the source still has open. */
export function liveMoveSharesDisks(instance: Pick<Instance, 'status'>): boolean {
  const move = instance.status?.move;
  return (
    move?.live === true &&
    (findUnchangedSharedPool(instance) !== undefined || move.sharedVolumes !== undefined)
  );
}

/** Whether this member opens the shared volume as the target of a live move. */
export function isVolumeOpenedByMoveTarget(
  move: Move | undefined,
  volume: string,
  member: string | undefined,
): boolean {
  return move?.live === true && move.to === member && move.sharedVolumes?.includes(volume) === true;
}

/** Whether a live move takes the shared volume away from this member, which may be fenced if it still uses it afterwards. */
export function isVolumeLeavingMember(move: Move | undefined, volume: string, member: string): boolean {
  return (
    move?.from === member && move.phase !== 'Failed' && isVolumeOpenedByMoveTarget(move, volume, move.to)
  );
}

export function toMovingVolume({ metadata: { name, uid = '' }, status }: StorageVolume): MovingVolume {
  return { name, uid, epoch: status?.epoch ?? 0 };
}

/** Whether the move takes this exact volume along, and the volume has not been handed over yet. */
export function moveIncludesVolume(move: Move | undefined, volume: StorageVolume | undefined): boolean {
  const own = volume && toMovingVolume(volume);
  return move?.volumes?.some(({ uid, epoch }) => uid === own?.uid && epoch === own.epoch) ?? false;
}

/** The names of all volumes that the target gets after the instance, copied or not. */
export function listIncomingVolumes(move: Move | undefined): readonly string[] {
  return [...(move?.volumes ?? []).map(({ name }) => name), ...(move?.sharedVolumes ?? [])];
}

/** Whether the volume is being copied to another member without an instance. Nothing may use or change it meanwhile. */
export function isVolumeMovingAlone({ status }: StorageVolume): boolean {
  return status?.move !== undefined && status.move.instance === undefined && status.move.phase !== 'Failed';
}

/** Whether the volume is on this member or moving to it. A moving volume occupies its name and its space on both members. */
export function isVolumeOnOrMovingTo({ status }: StorageVolume, member: string): boolean {
  return status?.member === member || status?.move?.to === member;
}

/** Describes a move for display, such as "moving to n2: copying its disk: 1.2 GiB received". */
export function describeMove({ to, phase = 'Pending', message, live }: Move): string {
  const doing =
    live === true && (phase === 'Stopping' || phase === 'Finishing')
      ? 'copying it while it runs'
      : (findPhaseRule(phase)?.doing ?? phase);
  return [`moving to ${to}`, doing, ...(message === undefined ? [] : [message])].join(': ');
}

/**
 * Cancels a requested move, or reverses it if the handover comes first. Also resets a cluster group that the instance never
 * reached, which would constrain its next move.
 */
export function buildCancelPatch({ spec, status: { member, clusterGroup } = {} }: Instance): object {
  const isToGroup = spec.placement?.member === undefined && spec.placement?.clusterGroup !== undefined;
  return { spec: { placement: { member, ...(isToGroup ? { clusterGroup: clusterGroup ?? null } : {}) } } };
}
