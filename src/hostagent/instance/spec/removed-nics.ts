import { findCondition } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Network } from '../../../api/generated/network.ts';
import { deviceId } from '../../../api/instance/device-names.ts';
import { expandInstance, expandPresent } from '../../../api/instance/expand-instance.ts';
import { defaultNamespace } from '../../../api/names.ts';
import { admitsNamespace, spansMembers } from '../../../api/network/network.ts';
import { describeError } from '../../../base/describe-error.ts';
import type { DeviceSpec, NicSpec } from '../../device/driver.ts';
import { buildNetworkHost } from '../../device/nic.ts';
import { withPort } from '../../device/with-port.ts';
import { networkInterfaceName, networkLabel } from '../../network/names.ts';
import type { InstanceObservation, InstanceStep } from '../driver.ts';
import type { Uses } from '../instance-tools.ts';
import type { InstanceWorld } from './resolve-instance.ts';
import { worldOf, type WorldDeps } from './world-of.ts';

export type DetachNicsDeps = WorldDeps & Uses<'driver' | 'events'>;

type NicWorld = Pick<InstanceWorld, 'getNetwork' | 'getPort' | 'getProfile'>;

/**
 * An instance whose spec cannot be carried out keeps its devices, and its owner can see to that. Networks follow the spec all
 * the same: they give the NIC's addresses to others, and no longer hold it to what they allow. So such a NIC has to go.
 */
export async function detachRemovedNics(
  deps: DetachNicsDeps,
  stored: Instance,
  observed: InstanceObservation | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  if (observed?.state !== 'Running') return false;
  const { name, runsWith, spec } = observed;
  const world = worldOf(deps, stored.metadata);
  const isGone = (device: DeviceSpec): boolean =>
    device.type === 'nic' &&
    device.isCutOff !== true &&
    isWithdrawn(device, stored, world, () => deps.informers.networks.list());
  const steps: InstanceStep[] = [
    // Or a reboot from within would plug it in again.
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
      // A machine that does not let go of its NIC has lost the network all the same, and holds up nothing else.
      deps.events.record(stored, 'Warning', 'Failed', describeError(error));
    }
  }
  return steps.length > 0;
}

export function isWithdrawn(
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
    [...expandPresent(instance, world.getProfile).devices].find(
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
  const host = withPort(buildNetworkHost(instance, device, nic, network), network, port);
  // Not while its port is only on its way.
  if (host === undefined) return findCondition(port?.status, 'Allocated')?.status === 'False';
  return host.nic?.refusal !== undefined;
}

/** A slip in the name of a profile takes nobody off the network, as long as the NIC needs no grant and holds its addresses. */
function outlastsProfile(nic: NicSpec, instance: Instance, network: Network, world: NicWorld): boolean {
  if (expandInstance(instance, world.getProfile).kind !== 'missing') return false;
  if (!admitsNamespace(network, instance.metadata.namespace ?? defaultNamespace)) return false;
  if (spansMembers(network)) return world.getPort(nic.id)?.spec.network === network.metadata.name;
  return network.spec.type === 'bridge' && nic.routes === undefined;
}
