import type { Instance } from '../../../api/generated/instance.ts';
import { adoptionHold } from '../../../api/instance/adoption.ts';
import { findBackupRestoreClaim } from '../../../api/instance/claim.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import type { InstanceReferenceLookup } from '../spec/resolve-instance.ts';

/** Returns why the instance is kept stopped for a restore or for another cluster, regardless of `spec.running`, or undefined. */
export function findKeepStoppedReason(
  instance: Instance,
  {
    getProfile,
    getVolume,
    isStandby,
  }: Pick<InstanceReferenceLookup, 'getProfile' | 'getVolume' | 'isStandby'>,
): string | undefined {
  const claim = findBackupRestoreClaim(instance);
  if (claim?.keepsStopped === true) return `kept stopped by ${claim.holder}`;
  if (instance.spec.hold === adoptionHold) return 'kept stopped by "muster adopt": its original may run';
  if (instance.spec.hold !== undefined) return 'kept stopped while its disk is transferred between clusters';
  if (isStandby === true) return 'kept stopped: its namespace is a standby';
  const held = [...expandWithExistingProfiles(instance, getProfile).devices.values()]
    .map(({ disk }) => disk?.volume)
    .find((name) => name !== undefined && getVolume(name)?.spec.hold !== undefined);
  return held && `kept stopped while volume ${held} is transferred between clusters`;
}
