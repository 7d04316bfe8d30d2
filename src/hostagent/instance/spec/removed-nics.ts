import { findCondition } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Network } from '../../../api/generated/network.ts';
import { deviceId } from '../../../api/instance/device-names.ts';
import { expandInstance, expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import { defaultNamespace } from '../../../api/names.ts';
import { admitsNamespace, spansMembers } from '../../../api/network/network.ts';
import { describeError } from '../../../base/describe-error.ts';
import type { DeviceSpec, NicSpec } from '../../device/driver.ts';
import { buildNetworkHost } from '../../device/nic.ts';
import { withNetworkPortAddresses } from '../../device/with-network-port-addresses.ts';
import { networkInterfaceName, networkLabel } from '../../shared/network-names.ts';
import type { InstanceObservation, InstanceStep } from '../driver.ts';
import type { PickTools } from '../instance-tools.ts';
import type { InstanceReferenceLookup } from './resolve-instance.ts';
import { createReferenceLookup, type ReferenceLookupDeps } from './create-reference-lookup.ts';

export type DetachNicsDeps = ReferenceLookupDeps & PickTools<'driver' | 'events'>;

type NicWorld = Pick<InstanceReferenceLookup, 'getNetwork' | 'getPort' | 'getProfile'>;

/**
 * Detaches NICs that were removed from the spec or are no longer allowed, and returns whether there were any. An instance
 * whose spec cannot be applied keeps its devices, and its owner can cause that state. Networks still follow the spec: they
 * give the NIC's addresses to others and stop enforcing their rules on it, so the NIC must not stay attached.
 */
export async function detachRemovedNics(
  deps: DetachNicsDeps,
  stored: Instance,
  observed: InstanceObservation | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  if (observed?.state !== 'Running') return false;
  const { name, runsWith, spec } = observed;
  const world = createReferenceLookup(deps, stored.metadata);
  const isGone = (device: DeviceSpec): boolean =>
    device.type === 'nic' &&
    device.isCutOff !== true &&
    isNicRemovedOrForbidden(device, stored, world, () => deps.informers.networks.list());
  const steps: InstanceStep[] = [
    // The definition is updated too, because a reboot from inside would otherwise attach the NIC again.
    ...(spec?.devices.some(isGone) === true
      ? [
          {
            action: 'define',
            spec: { ...spec, devices: spec.devices.filter((one) => !isGone(one)) },
          } as const,
        ]
      : []),
    ...(runsWith?.devices ?? [])
      .filter(isGone)
      .map((device) => ({ action: 'unplug', name, device }) as const),
  ];
  for (const step of steps) {
    try {
      await deps.driver.apply(step, signal);
      if (step.action === 'unplug')
        deps.events.record(stored, 'Normal', 'DeviceDetached', `no longer has device ${step.device.id}`);
    } catch (error) {
      signal.throwIfAborted();
      // Only a warning: a VM that does not release its NIC has still lost the network, and other steps can proceed.
      deps.events.record(stored, 'Warning', 'Failed', describeError(error));
    }
  }
  return steps.length > 0;
}

export function isNicRemovedOrForbidden(
  nicInfo: NicSpec,
  instance: Instance,
  world: NicWorld,
  listNetworks: () => readonly Network[],
): boolean {
  const isPluggedInto = (name: string) =>
    nicInfo.network === undefined
      ? networkInterfaceName(name) === nicInfo.bridge
      : networkLabel(name, 'ovn') === nicInfo.network;
  const [device = '', { nic } = { nic: undefined }] =
    [...expandWithExistingProfiles(instance, world.getProfile).devices].find(
      ([name]) => deviceId(instance.metadata.uid ?? '', name) === nicInfo.id,
    ) ?? [];
  if (nic === undefined) {
    const network = listNetworks().find(({ metadata }) => isPluggedInto(metadata.name));
    return network === undefined || !outlastsProfile(nicInfo, instance, network, world);
  }
  if (!isPluggedInto(nic.network)) return true;
  const network = world.getNetwork(nic.network);
  if (network === undefined) return false;
  const port = world.getPort(nicInfo.id);
  const host = withNetworkPortAddresses(buildNetworkHost(instance, device, nic, network), network, port);
  // The NIC stays while its port's allocation is merely pending.
  if (host === undefined) return findCondition(port?.status, 'Allocated')?.status === 'False';
  return host.nic?.refusal !== undefined;
}

/** Whether a NIC stays while a profile is missing, as after a typo. It must need no grant, and still hold its addresses. */
function outlastsProfile(nic: NicSpec, instance: Instance, network: Network, world: NicWorld): boolean {
  if (expandInstance(instance, world.getProfile).kind !== 'missing') return false;
  if (!admitsNamespace(network, instance.metadata.namespace ?? defaultNamespace)) return false;
  if (spansMembers(network)) return world.getPort(nic.id)?.spec.network === network.metadata.name;
  return network.spec.type === 'bridge' && nic.routes === undefined;
}
