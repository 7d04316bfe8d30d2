import { nicHwaddr } from '../../api/instance/device-names.ts';
import { instanceType } from '../../api/defaults.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { volumesOf } from '../instance/devices.ts';
import { describeDisk, type SourceNamespaceObjects } from './evaluate-plan.ts';

type GetProfile = SourceNamespaceObjects['getProfile'];

const restart = 'without --live it is shut down, and started on the target';

/** Returns why the instance cannot move live, or undefined. */
export function findLiveMoveBlocker(original: Instance, getProfile: GetProfile): string | undefined {
  const what = describeDisk(original);
  if (instanceType(original.spec) !== 'virtual-machine')
    return `${what} is a container, and only virtual machines move live; ${restart}`;
  if (original.status?.state !== 'Running')
    return `${what} is not running, so it cannot move live; move it without --live`;
  const diskBlocker = findDiskMoveBlocker(
    original,
    volumesOf(expandWithExistingProfiles(original, getProfile).devices),
  );
  return (
    diskBlocker &&
    `${what} cannot move live: ${diskBlocker} cannot be transferred with its memory; ${restart}`
  );
}

/** Returns why the disks prevent a live move. Another cluster can reach neither the instance's shared pool nor its volumes. */
function findDiskMoveBlocker({ status = {} }: Instance, volumes: readonly string[]): string | undefined {
  if (status.sharedPool !== undefined) return `its disk in the shared pool ${status.sharedPool}`;
  return volumes.length > 0 ? `its volumes (${volumes.join(', ')})` : undefined;
}

/** Pins the MAC addresses in the spec. A running guest keeps them, but default ones derive from the UID, which changes. */
export function withHwaddrs(
  carried: InstanceSpec,
  original: Instance,
  profiles: { readonly here: GetProfile; readonly there: GetProfile },
): InstanceSpec {
  const before = expandWithExistingProfiles(original, profiles.here).devices;
  const nics = [...expandWithExistingProfiles({ spec: carried }, profiles.there).devices].flatMap(
    ([name, device]) => {
      const hwaddr = before.get(name)?.nic?.hwaddr ?? nicHwaddr(original.metadata.uid ?? '', name);
      return device.nic === undefined ? [] : [[name, { ...device, nic: { ...device.nic, hwaddr } }] as const];
    },
  );
  return { ...carried, devices: { ...carried.devices, ...Object.fromEntries(nics) } };
}
