import { wantsRunning } from '../../api/defaults.ts';
import type { Instance, InstanceDevice } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { instances, networks, profiles } from '../../api/generated/resources.ts';
import { describeError } from '../../base/describe-error.ts';
import type { LxdNetwork, LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitWithProgress, waitUntilReady } from '../shared/wait-until-ready.ts';
import { formatSourceDiskName } from './choose-groups.ts';
import { configBeforeAdoption, buildReversibleConfigChange, readSavedSourceConfig } from './kept-config.ts';
import { sourceLabel } from './marks.ts';
import { waitUntilRunning } from './new-side.ts';
import { isStopped } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import { withDependencies } from './plan-adoption.ts';
import type { PlannedBridge } from './plan.ts';
import { createMissingSharedObjects } from './create-missing-shared-objects.ts';
import { waitWithTimeout } from '../shared/wait-with-timeout.ts';
import { pausedAnnotation } from '../../api/instance/adoption.ts';

type Devices = Readonly<Record<string, InstanceDevice>>;

/** Moves an old bridge's subnet to a Muster Network, with its NICs. The instances keep their addresses, and restart. */
export async function handOverBridge(adoption: Adoption, bridge: PlannedBridge): Promise<void> {
  requireDeserted(adoption, bridge);
  const old = await readBridge(adoption, bridge);
  if (old.config?.['bridge.mode'] === 'fan')
    throw new UsageError(
      `${bridge.name} is a fan network, whose subnets cannot be adopted; create a new network and attach the NICs to it`,
    );
  await createMissingSharedObjects(adoption, withDependencies(bridge.own.needs));
  try {
    await takeSubnet(adoption, bridge, old);
  } catch (error) {
    console.error(`${describeError(error)}; rolling back`);
    await returnBridge({ ...adoption, signal: adoption.lasting }, bridge);
    throw new Error(`${bridge.name} was not adopted`);
  }
  await resumeUsers(adoption);
  await deleteIfUnused(adoption, bridge.borrowed.object.metadata.name);
  console.error(
    "an instance's DNS name is now NAME.NAMESPACE.DOMAIN; NAME alone resolves only within its namespace",
  );
}

async function takeSubnet(adoption: Adoption, bridge: PlannedBridge, old: LxdNetwork): Promise<void> {
  const { clusterApi, signal } = adoption;
  const from = bridge.borrowed.object.metadata.name;
  const to = bridge.own.object.metadata.name;
  await pauseUsers(adoption, from, true);
  const emptied = Object.fromEntries(
    Object.keys(old.config ?? {})
      .filter((key) => /^ipv[46]\./.test(key))
      .map((key) => [key, '']),
  );
  await writeBridge(adoption, old, {
    ...old.config,
    ...buildReversibleConfigChange(old, { ...emptied, 'ipv4.address': 'none', 'ipv6.address': 'none' }),
  });
  await createMissingSharedObjects(adoption, [bridge.own]);
  const made = await clusterApi.get(networks, { name: to }, signal);
  console.error('waiting until the members have seen that the subnet is free');
  if (made !== undefined)
    await waitWithTimeout(adoption, 'making', `network ${to}`, (bounded) =>
      waitUntilReady(bounded, networks, made),
    );
  await replug(adoption, from, to);
}

export async function returnBridge(adoption: Adoption, bridge: PlannedBridge): Promise<void> {
  const from = bridge.own.object.metadata.name;
  const to = bridge.borrowed.object.metadata.name;
  const strangers = (await listUsers(adoption, from, false)).filter(
    ({ metadata }) => metadata.labels?.[sourceLabel] !== adoption.inventory.server.id,
  );
  if (strangers.length > 0)
    throw new UsageError(
      `network ${from} is also used by ${strangers.map(({ metadata }) => metadata.name).join(', ')}; move them to another network first`,
    );
  await createMissingSharedObjects(adoption, [bridge.borrowed]);
  await pauseUsers(adoption, from, false);
  await replug(adoption, from, to);
  await deleteIfUnused(adoption, from);
  const left = await adoption.clusterApi.get(networks, { name: from }, adoption.signal);
  // Wait until the old Network is gone, because two bridges with the same subnet would have conflicting routes.
  if (left !== undefined)
    await waitWithTimeout(adoption, 'making', `the removal of network ${from}`, (bounded) =>
      waitUntilGone(bounded, left),
    );
  const old = await readBridge(adoption, bridge);
  if (readSavedSourceConfig(old) !== undefined) await writeBridge(adoption, old, configBeforeAdoption(old));
  await resumeUsers(adoption);
}

function requireDeserted({ plan }: Adoption, { name }: PlannedBridge): void {
  const running = plan.instances.filter(
    ({ original }) =>
      !isStopped(original) &&
      Object.values(original.expanded_devices ?? {}).some(
        ({ network, parent }) => (network ?? parent) === name,
      ),
  );
  if (running.length > 0)
    throw new UsageError(
      `${running.map(formatSourceDiskName).join(', ')} would lose the network: adopt or stop them`,
    );
}

function readBridge({ api, signal }: Adoption, { name }: PlannedBridge): Promise<LxdNetwork> {
  return api.get(`/networks/${encodeURIComponent(name)}`, signal);
}

function writeBridge(
  { api, inventory, signal }: Adoption,
  { name, description }: LxdNetwork,
  all: LxdConfigMap,
): Promise<void> {
  const config = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ''));
  console.error(`changing the addresses of ${name} in ${inventory.server.product}`);
  return api.change('PUT', `/networks/${encodeURIComponent(name)}`, { description, config }, signal);
}

/**
 * Lists the instances that use the network. Profiles are not read: an adopted instance has its NICs in its own spec, to keep
 * their MAC addresses.
 */
async function listUsers(
  { clusterApi, inventory, signal }: Adoption,
  network: string,
  isAdoptedOnly = true,
): Promise<readonly Instance[]> {
  const options = isAdoptedOnly ? { labelSelector: `${sourceLabel}=${inventory.server.id}` } : {};
  const { items } = await clusterApi.list(instances, options, signal);
  return items.filter(({ spec }) => listNics(spec.devices, network).length > 0);
}

function listNics(devices: Devices | undefined, network: string) {
  return Object.entries(devices ?? {}).filter(([, { nic }]) => nic?.network === network);
}

/** Stops the network's instances. With `reserves`, makes each leased IPv4 address static, unless another NIC has it. */
async function pauseUsers(adoption: Adoption, network: string, reserves: boolean): Promise<void> {
  const { clusterApi, signal } = adoption;
  const users = await listUsers(adoption, network);
  const reserved = new Set(
    users.flatMap(({ spec }) => listNics(spec.devices, network).map(([, { nic }]) => nic?.ipv4Address)),
  );
  const paused = [];
  for (const user of users) {
    const { metadata, spec } = user;
    const devices = reserves ? reserveAddresses(user, network, reserved) : {};
    const annotations = wantsRunning(spec) ? { [pausedAnnotation]: 'true' } : {};
    paused.push(
      await clusterApi.mergePatch(
        instances,
        metadata,
        { metadata: { annotations }, spec: { running: false, devices } },
        {},
        signal,
      ),
    );
  }
  for (const one of paused) await waitUntilRunning(adoption, one, false);
}

/** Returns a patch of the instance's devices, and adds the addresses to `reserved`. */
function reserveAddresses(
  { metadata, spec, status }: Instance,
  network: string,
  reserved: Set<string | undefined>,
): object {
  const own = status?.addresses?.filter((one) => one.family === 'inet' && one.network === network) ?? [];
  const devices: Record<string, object> = {};
  for (const [device, { nic }] of listNics(spec.devices, network)) {
    const { name = device, ipv4Address } = nic ?? {};
    // A VM names its interfaces itself, so a sole address is used even if the interface's name differs.
    const address = own.find((one) => one.interface === name || own.length === 1)?.address;
    if (address === undefined || ipv4Address !== undefined) continue;
    if (reserved.has(address))
      console.error(
        `${metadata.name} may get another address: ${address} is also assigned to another instance`,
      );
    else devices[device] = { nic: { ipv4Address: address } };
    reserved.add(address);
  }
  return devices;
}

async function replug(adoption: Adoption, from: string, to: string): Promise<void> {
  const { clusterApi, inventory, signal } = adoption;
  const patchOf = (devices: Devices | undefined): object => ({
    spec: {
      devices: Object.fromEntries(listNics(devices, from).map(([name]) => [name, { nic: { network: to } }])),
    },
  });
  const { items } = await clusterApi.list(
    profiles,
    { labelSelector: `${sourceLabel}=${inventory.server.id}` },
    signal,
  );
  for (const { metadata, spec } of items.filter((one) => listNics(one.spec.devices, from).length > 0))
    await clusterApi.mergePatch(profiles, metadata, patchOf(spec.devices), {}, signal);
  for (const { metadata, spec } of await listUsers(adoption, from))
    await clusterApi.mergePatch(instances, metadata, patchOf(spec.devices), {}, signal);
}

async function resumeUsers(adoption: Adoption): Promise<void> {
  const { clusterApi, inventory, signal } = adoption;
  const { items } = await clusterApi.list(
    instances,
    { labelSelector: `${sourceLabel}=${inventory.server.id}` },
    signal,
  );
  const patch = { metadata: { annotations: { [pausedAnnotation]: null } }, spec: { running: true } };
  const started = [];
  for (const { metadata } of items.filter(
    (one) => one.metadata.annotations?.[pausedAnnotation] !== undefined,
  ))
    started.push(await clusterApi.mergePatch(instances, metadata, patch, {}, signal));
  for (const one of started) await waitUntilRunning(adoption, one, true);
}

async function deleteIfUnused(adoption: Adoption, name: string): Promise<void> {
  const { clusterApi, signal } = adoption;
  const { items } = await clusterApi.list(profiles, {}, signal);
  const isUsed =
    items.some(({ spec }) => listNics(spec.devices, name).length > 0) ||
    (await listUsers(adoption, name, false)).length > 0;
  if (!isUsed) await clusterApi.delete(networks, { name }, {}, signal);
}

async function waitUntilGone(adoption: Adoption, network: Network): Promise<void> {
  const { name, deletionTimestamp } = network.metadata;
  if (deletionTimestamp === undefined)
    throw new UsageError(`a profile still uses network ${name}; change it, and run this command again`);
  await waitWithProgress(
    adoption,
    networks,
    network,
    () => false,
    () => false,
  ).catch(async (error: unknown) => {
    if ((await adoption.clusterApi.get(networks, { name }, adoption.signal)) !== undefined) throw error;
  });
}
