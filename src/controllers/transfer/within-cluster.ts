import { findCondition, isTrue } from '../../api/conditions.ts';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { withoutAddresses } from '../../api/instance/without-one-shot-requests.ts';
import {
  isDiskCreated,
  describeDisk,
  type InstanceOrVolume,
} from '../../reconcilers/transfer/evaluate-plan.ts';
import { TransferRefused, type TransferContext } from './transfer-context.ts';

/** Within one cluster the copy exists beside its original, so it cannot have the same reserved addresses. */
export function dropConflictingAddresses<T extends Pick<InstanceSpec, 'devices'>>(
  { spec }: TransferContext,
  carried: T,
): T {
  return spec.targetNamespace === undefined ? carried : withoutAddresses(carried, () => true);
}

/** The transfer itself creates the profiles and volumes, so the copy may report them as missing for a moment. */
const transientReasons: readonly string[] = ['ProfileNotFound', 'StorageVolumeNotFound'];

/** Fails the transfer if the target namespace lacks a network, an ACL or a grant that the copy needs. */
export function requireResolvedReferences({ spec, target }: TransferContext, copy: InstanceOrVolume): void {
  const resolved = findCondition(copy.status, 'Resolved');
  if (spec.targetNamespace === undefined || resolved?.status !== 'False') return;
  if (!transientReasons.includes(resolved.reason))
    throw new TransferRefused(`${describeDisk(copy)} cannot be created ${target.where}: ${resolved.message}`);
}

/** Fails the transfer if the member cannot create the disk of the copy, as with a size in a pool without quotas. */
export function requireCreatableDisk({ spec, target }: TransferContext, copy: InstanceOrVolume): void {
  const stalled = findCondition(copy.status, 'Stalled');
  if (spec.targetNamespace === undefined || stalled?.status !== 'True' || isDiskCreated(copy)) return;
  if (!transientReasons.includes(stalled.reason))
    throw new TransferRefused(`${describeDisk(copy)} cannot be created ${target.where}: ${stalled.message}`);
}

/** Fails the transfer if a snapshot that it waits for has failed for good, so that the original is released. */
export function requireNotStalled({ spec }: TransferContext, { metadata, status }: Snapshot): void {
  if (spec.targetNamespace === undefined || !isTrue(status, 'Stalled')) return;
  throw new TransferRefused(
    `snapshot ${metadata.name} failed: ${findCondition(status, 'Stalled')?.message ?? ''}`,
  );
}
