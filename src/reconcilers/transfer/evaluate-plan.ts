import { findCondition } from '../../api/conditions.ts';
import { instanceType } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { TransferSpec } from '../../api/generated/transfer.ts';
import { findDisruptionClaim, claimRemovesInstance } from '../../api/instance/claim.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { volumesOf } from '../instance/devices.ts';

export type InstanceOrVolume = Instance | StorageVolume;

/** The source namespace. */
export interface SourceNamespaceObjects {
  readonly instances: readonly Instance[];
  readonly getProfile: (name: string) => Profile | undefined;
}

export function isInstance(disk: InstanceOrVolume): disk is Instance {
  return disk.kind === 'Instance';
}

export function describeDisk({ kind, metadata }: Pick<InstanceOrVolume, 'kind' | 'metadata'>): string {
  return `${kind === 'Instance' ? 'instance' : 'volume'} ${metadata.name}`;
}

/** Maps each volume to the names of the instances that use it. */
export function mapVolumesToInstances({
  instances,
  getProfile,
}: SourceNamespaceObjects): ReadonlyMap<string, readonly string[]> {
  const uses = instances.flatMap((instance) =>
    volumesOf(expandWithExistingProfiles(instance, getProfile).devices).map((volume) => ({
      volume,
      instance,
    })),
  );
  return new Map(
    [...Map.groupBy(uses, ({ volume }) => volume)].map(([volume, all]) => [
      volume,
      all.map(({ instance }) => instance.metadata.name),
    ]),
  );
}

/**
 * Returns the volumes that go with an instance. A replicator creates a separate Transfer for one that several instances use.
 */
export function listIncludedVolumes(
  { of, withoutVolumes }: TransferSpec,
  origin: SourceNamespaceObjects,
): readonly string[] {
  const leftOut = new Set(withoutVolumes);
  if (of.kind !== 'Instance') return [];
  return [...mapVolumesToInstances(origin)]
    .filter(([volume, users]) => users.includes(of.name) && !leftOut.has(volume))
    .map(([volume]) => volume);
}

/** Returns why the original cannot be transferred in this mode, or undefined. */
export function findSourceTransferBlocker(
  { of, mode }: TransferSpec,
  original: InstanceOrVolume,
  origin: SourceNamespaceObjects,
): string | undefined {
  const what = describeDisk(original);
  if (original.metadata.deletionTimestamp !== undefined) return `${what} is being deleted`;
  if (original.spec.hold !== undefined) return `${what} is held by another transfer`;
  const [owner] = mode === 'Move' ? (original.metadata.ownerReferences ?? []) : [];
  if (owner !== undefined) return `${what} belongs to ${owner.kind} ${owner.name}, which would recreate it`;
  if (!isDiskCreated(original)) return `${what} has no disk yet`;
  if (mode !== 'Move') return undefined;
  const claim = isInstance(original) ? findDisruptionClaim(original) : undefined;
  if (claim !== undefined && claimRemovesInstance(claim)) return `${what} is claimed by ${claim.holder}`;
  if (isInstance(original)) return evaluateLeaving(original, origin);
  const other = mapVolumesToInstances(origin)
    .get(original.metadata.name)
    ?.find((user) => of.kind !== 'Instance' || user !== of.name);
  return other && `${what} is also used by instance ${other}, which is not being moved`;
}

function evaluateLeaving(original: Instance, { getProfile }: SourceNamespaceObjects): string | undefined {
  const what = describeDisk(original);
  if (expandWithExistingProfiles(original, getProfile).security.protectedFromDeletion === true)
    return `${what} is protected from deletion; set its spec.security.protectedFromDeletion to false first`;
  return original.spec.statefulStop === true
    ? `${what} saves its memory state when it stops, which cannot be transferred between clusters; unset spec.statefulStop`
    : undefined;
}

/** Returns why the existing object with the copy's name cannot be overwritten, or undefined. */
export function findOverwriteBlocker(
  { of, mode }: TransferSpec,
  original: InstanceOrVolume,
  existing: InstanceOrVolume,
): string | undefined {
  const what = describeDisk(existing);
  if (existing.metadata.deletionTimestamp !== undefined)
    return `${what} is being deleted on the target; try again when it is gone`;
  if (mode !== 'Refresh' && mode !== 'Replicate') {
    return existing.kind === of.kind
      ? `${what} already exists on the target; choose another name, or refresh it`
      : `${what} already exists on the target, and an attached volume cannot be renamed; delete it there, or refresh the instance`;
  }
  if (typeOf(existing) !== typeOf(original))
    return `${what} is of type ${typeOf(existing)} on the target, not ${typeOf(original)}`;
  if (existing.spec.hold !== undefined) return `${what} is held by another transfer on the target`;
  return mode === 'Refresh' && isInstance(existing) && !isReportedStopped(existing)
    ? `${what} is running on the target; stop it first`
    : undefined;
}

function typeOf(disk: InstanceOrVolume): string {
  return isInstance(disk) ? instanceType(disk.spec) : (disk.spec.contentType ?? 'filesystem');
}

export function isDiskCreated(disk: InstanceOrVolume): boolean {
  return (isInstance(disk) ? disk.status?.imageDigest : disk.status?.path) !== undefined;
}

/**
 * Whether the instance's member has reported it as stopped for the current spec. An offline member reports nothing, and
 * may still run it.
 */
export function isReportedStopped({ metadata, status }: Instance): boolean {
  if (status?.member === undefined) return true;
  const running = findCondition(status, 'Running');
  const isUnsure =
    ['Starting', 'Stopping', 'Unknown'].includes(status.state ?? '') || status.move !== undefined;
  return running?.status === 'False' && running.observedGeneration === metadata.generation && !isUnsure;
}
