import { findCondition } from '../../api/conditions.ts';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { withoutAddresses } from '../../api/instance/without-history.ts';
import { sayDisk, type Disk } from '../../reconcilers/transfer/judge-plan.ts';
import { TransferRefused, type Passage } from './passage.ts';

/** Within one cluster the copy exists beside its original, so it cannot have the same reserved addresses. */
export function fitAddresses({ spec }: Passage, carried: InstanceSpec): InstanceSpec {
  return spec.targetNamespace === undefined ? carried : withoutAddresses(carried, () => true);
}

/** The transfer itself creates these, so the copy may lack them for a moment. */
const transientReasons: readonly string[] = ['ProfileNotFound', 'StorageVolumeNotFound'];

/** Fails the transfer if the target namespace lacks a network, an ACL or a grant that the copy needs. */
export function requireResolved({ spec, target }: Passage, copy: Disk): void {
  const resolved = findCondition(copy.status, 'Resolved');
  if (spec.targetNamespace === undefined || resolved?.status !== 'False') return;
  if (!transientReasons.includes(resolved.reason))
    throw new TransferRefused(`${sayDisk(copy)} cannot be created ${target.where}: ${resolved.message}`);
}
