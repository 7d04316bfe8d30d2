import type { FenceDevice } from '../../api/generated/fence-device.ts';
import { compareText } from '../../base/compare-text.ts';
import { findGroupProblem, isConfirmed } from './fence-device.ts';

/** Fence devices that must all succeed: those of one `spec.group`, or a single device without a group. */
export type FenceGroup = readonly [FenceDevice, ...FenceDevice[]];

/** Splits the devices of one member into alternatives, in the order of the first name in each. */
export function groupFenceDevices(devices: readonly FenceDevice[]): readonly FenceGroup[] {
  const sorted = devices.toSorted((a, b) => compareText(a.metadata.name, b.metadata.name));
  const groups = Map.groupBy(sorted, (device) => device.spec.group ?? device);
  return [...groups.values()].flatMap(([first, ...rest]) => (first === undefined ? [] : [[first, ...rest]]));
}

/** Returns why the group must not be used, or undefined if it may. */
export function findUnusableReason(group: FenceGroup): string | undefined {
  const unconfirmed = group.find((device) => !isConfirmed(device));
  const problem =
    findGroupProblem(group[0], group) ?? (unconfirmed && 'it was not confirmed while the member was online');
  return problem && `fence device ${(unconfirmed ?? group[0]).metadata.name}: ${problem}`;
}
