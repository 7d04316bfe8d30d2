import type { Instance } from '../../../api/generated/instance.ts';
import { adoptionHold } from '../../../api/instance/adoption.ts';
import { findOverwrite } from '../../../api/instance/claim.ts';
import { expandPresent } from '../../../api/instance/expand-instance.ts';
import type { InstanceWorld } from '../spec/resolve-instance.ts';

/** Returns why the instance is kept stopped for a restore or for another cluster, regardless of `spec.running`, or undefined. */
export function findHold(
  instance: Instance,
  { getProfile, getVolume, isStandby }: Pick<InstanceWorld, 'getProfile' | 'getVolume' | 'isStandby'>,
): string | undefined {
  const claim = findOverwrite(instance);
  if (claim?.keepsStopped === true) return `kept stopped by ${claim.holder}`;
  if (instance.spec.hold === adoptionHold) return 'kept stopped by "muster adopt": its original may run';
  if (instance.spec.hold !== undefined) return 'kept stopped while its disk is transferred between clusters';
  if (isStandby === true) return 'kept stopped: its namespace is a standby';
  const held = [...expandPresent(instance, getProfile).devices.values()]
    .map(({ disk }) => disk?.volume)
    .find((name) => name !== undefined && getVolume(name)?.spec.hold !== undefined);
  return held && `kept stopped while volume ${held} is transferred between clusters`;
}
