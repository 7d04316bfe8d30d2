import { ignoreReasons } from '../../api/api-error.ts';
import { isTrue, findCondition } from '../../api/conditions.ts';
import { networkSettings } from '../../api/defaults.ts';
import type { Network } from '../../api/generated/network.ts';
import { members, networkForwards, networkPorts, networks } from '../../api/generated/resources.ts';
import { deviceId } from '../../api/instance/device-names.ts';
import { listNetworkGrants } from '../../api/instance/host-access.ts';
import { defaultNamespace } from '../../api/names.ts';
import type { NetworkState } from '../../api/network/network-state.ts';
import { addressesOfPort, admitsNamespace, spansMembers } from '../../api/network/network.ts';
import { resourcePath } from '../../api/resource.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import { propagateRename, checkRenameNotDeclared } from '../../workflows/propagate-rename.ts';
import { requestOnce } from '../../runtime/request.ts';
import { waitForCondition, waitUntil } from '../../runtime/wait-for.ts';
import type { Call, RouteGroup } from '../call.ts';
import { isQueryFlagSet, pathOf, replyWithList } from '../collection.ts';
import { grantDnsmasq, autoGrantsHostAccess } from '../instances/grants.ts';
import { checkName, findObject, getObject, listObjects, requireFreeName } from '../objects.ts';
import { allowsNetwork, listUsableNetworks } from '../own-projects.ts';
import { createdResponse, LxdError, notFound, syncResponse, type Reply } from '../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from './requests.ts';
import {
  buildObject,
  changeOrRevert,
  removeAndWait,
  waitUntilApplied,
  copyAsNewObject,
  requireUnused,
} from './writes.ts';
import {
  buildNetwork,
  memberSpecificNetworkKeys,
  resolveAcls,
  toLxdNetworkConfig,
  writeNetworkConfig,
  withChosenSubnets,
  withDefaultIPv6Subnet,
} from './network-config.ts';
import {
  changePending,
  clearPending,
  completePending,
  definePending,
  toLxdPoolOrNetworkFields,
  findPending,
  listPoolOrNetworkViews,
} from './pending.ts';
import { listUsedByEntries, listVisibleObjects, usedByOf, type UsedByEntry } from './users.ts';

const path = '/networks/:name';
const definable = {
  kind: 'Network',
  resource: networks,
  ownKeys: memberSpecificNetworkKeys,
  listUsable: listUsableNetworks,
} as const;
/** The reasons that fail a request at once. The condition Stalled would report them only after a delay. */
const finalReasons = ['NoFreeSubnet', 'NotAllowed', 'NotInSubnet', 'SubnetOfMembers', 'SubnetTaken'];
const answerMs = 10_000;

export const networkRoutes: RouteGroup = {
  extensions: [
    'network',
    'network_state',
    'network_leases',
    'network_leases_location',
    'network_type_macvlan',
    'network_type_ovn',
    'network_type_physical',
    'networks_all_projects',
  ],
  routes: [
    { method: 'GET', path: '/networks', handle: listNetworks },
    { method: 'POST', path: '/networks', handle: createNetwork },
    { method: 'GET', path, handle: showNetwork },
    ...buildPutAndPatchRoutes(path, async (call, merge) => {
      if (await changePending(call, definable, call.param('name'), merge)) return;
      const network = await getNetwork(call);
      await changeOrRevert(call, networks, network, {
        async change(stored) {
          const body = merge(viewNetwork(call, stored, []));
          const { member } = toLxdPoolOrNetworkFields(call, stored.status?.members);
          const config = await resolveAcls(call, body.values('config') ?? {}, stored);
          return patchSpec(writeNetworkConfig(stored, config, member), {
            spec: { description: body.text('description') },
          });
        },
        settle: (changed) => settle(call, changed, network),
      });
    }),
    { method: 'POST', path, handle: renameNetwork },
    { method: 'DELETE', path, handle: deleteNetwork },
    { method: 'GET', path: `${path}/state`, handle: showState },
    { method: 'GET', path: `${path}/leases`, handle: listLeases },
  ],
};

/** Waits until the network is in effect. An administrator's request may grant the `raw.dnsmasq` that it sets. */
async function settle(call: Call, network: Network, before?: Network): Promise<void> {
  const { name } = network.metadata;
  const isGranted =
    autoGrantsHostAccess(call, defaultNamespace) && network.spec.raw?.dnsmasq !== before?.spec.raw?.dnsmasq;
  if (isGranted) await grantDnsmasq(call, name, listNetworkGrants(network));
  try {
    const judged = await waitForCondition(call, networks, network, 'Ready', ({ message, reason }) => {
      if (reason === 'NotAllowed' && isGranted) return message;
      if (finalReasons.includes(reason)) throw new LxdError(400, `Network ${name} is refused: ${message}`);
      return true;
    });
    await waitUntilApplied(call, networks, judged);
  } catch (error) {
    const kept = before && isTrue(before.status, 'Ready') ? listNetworkGrants(before) : [];
    if (isGranted) await grantDnsmasq(call, name, kept);
    throw error;
  }
}

async function getNetwork(call: Call): Promise<Network> {
  const network = await getObject(call, networks, call.param('name'));
  if (isShown(call, network)) return network;
  throw notFound('Network');
}

function isShown({ namespace, server }: Call, network: Network): boolean {
  const allowed = namespace === defaultNamespace ? undefined : server.findRestriction(namespace);
  return allowsNetwork(allowed, network);
}

function viewNetwork(call: Call, network: Network, users: readonly UsedByEntry[]) {
  const {
    metadata: { name },
    spec: { type, description = '' },
  } = network;
  const { member, ...parts } = toLxdPoolOrNetworkFields(call, network.status?.members);
  const usedBy = usedByOf(users, ({ nic }) => nic?.network === name);
  return {
    name,
    description,
    type,
    managed: true,
    project: defaultNamespace,
    config: toLxdNetworkConfig(network, member),
    used_by: usedBy,
    ...parts,
  };
}

async function showNetwork(call: Call): Promise<Reply> {
  const users = await listUsedByEntries(call);
  const views = await listPoolOrNetworkViews(
    call,
    definable,
    (one) => viewNetwork(call, one, users),
    (one) => isShown(call, one),
  );
  const view = views.find(({ name }) => name === call.param('name'));
  if (view === undefined) throw notFound('Network');
  return replyWithEtag(view);
}

async function listNetworks(call: Call): Promise<Reply> {
  const users = call.recursion === 0 ? [] : await listUsedByEntries(call);
  const isListed = (one: Network): boolean =>
    isShown(call, one) && (isQueryFlagSet(call, 'all-projects') || admitsNamespace(one, call.namespace));
  const views = await listPoolOrNetworkViews(
    call,
    definable,
    (one) => viewNetwork(call, one, users),
    isListed,
  );
  return replyWithList(call, views, ({ name }) => pathOf(['networks', name]));
}

async function createNetwork(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const name = checkName('network', body.text('name'));
  const given = body.text('type');
  const description = body.text('description');
  const config = body.values('config') ?? {};
  body.finish();
  await requireFreeName(call, networks, name, 'The network already exists');
  const type = (given ??
    (await findPending(call, 'Network', name))?.type ??
    'bridge') as Network['spec']['type']; // the API refuses other values
  const blank = buildObject(call, networks, { name }, { spec: { type, description } });
  if (call.target === undefined) {
    await completePending(call, definable, { name, type, config }, async (shared, configs) => {
      const draft = buildNetwork(
        blank,
        await resolveAcls(call, withDefaultIPv6Subnet(type, shared), blank),
        configs,
      );
      await establish(call, draft);
    });
  } else await definePending(call, definable, { name, type, config }, (own) => buildNetwork(blank, {}, own));
  return createdResponse(pathOf(['networks', name]));
}

async function establish(call: Call, draft: Network): Promise<void> {
  const network = await call.clusterApi.create(networks, draft, call.signal);
  await settle(call, network).catch(async (error: unknown) => {
    await removeAndWait({ ...call, signal: call.lasting }, networks, network);
    throw error;
  });
}

const inUseMessage = (): string => 'The network is currently in use';

/** Renames an unused network by recreating it. The new one is stored first, so that a crash loses no settings. */
async function renameNetwork(given: Call): Promise<Reply> {
  const call = { ...given, signal: given.lasting };
  const [network, body] = await Promise.all([getNetwork(call), call.readBody()]);
  const before = network.metadata.name;
  const name = checkName('network', body.text('name'));
  body.finish();
  await requireFreeName(call, networks, name, `Network "${name}" already exists`);
  if ((await listObjects(call, members)).length > 1)
    throw new LxdError(400, 'A network cannot be renamed in a cluster of several members');
  await requireUnused(call, networks, network, inUseMessage);
  const hasForward = (await listVisibleObjects(call, networkForwards)).some(
    ({ spec }) => spec.network === before,
  );
  if (hasForward || network.spec.peers !== undefined || network.spec.raw !== undefined)
    throw new LxdError(400, 'A network with forwards, peers or raw.dnsmasq cannot be renamed');
  await checkRenameNotDeclared(
    call.clusterApi,
    { resource: networks, object: network, to: name },
    call.signal,
  );
  const named = (one: string): Network => copyAsNewObject(one, withChosenSubnets(network));
  const renamed = await call.clusterApi.create(networks, named(name), call.signal);
  try {
    await removeAndWait(call, networks, network);
    // Its status may still report that the old one has its subnet.
    const hasSubnet = ({ status }: Network): string | true =>
      findCondition(status, 'Ready')?.reason !== 'SubnetTaken' || 'its subnet is taken';
    await settle(
      call,
      await waitUntil(call, networks, (await findObject(call, networks, name)) ?? renamed, hasSubnet),
    );
  } catch (error) {
    await call.clusterApi.create(networks, named(before), call.signal).catch(ignoreReasons('AlreadyExists'));
    await removeAndWait(call, networks, renamed);
    throw error;
  }
  await propagateRename(
    call.clusterApi,
    { from: { kind: networks.kind, name: before }, to: name },
    call.signal,
  );
  return createdResponse(pathOf(['networks', name]));
}

async function deleteNetwork(call: Call): Promise<Reply> {
  const name = call.param('name');
  if ((await clearPending(call, 'Network', name)) && (await findObject(call, networks, name)) === undefined)
    return syncResponse();
  const network = await getNetwork(call);
  await requireUnused(call, networks, network, inUseMessage);
  await removeAndWait(call, networks, network);
  for (const forward of await listVisibleObjects(call, networkForwards))
    if (forward.spec.network === name) await removeAndWait(call, networkForwards, forward);
  await grantDnsmasq(call, name, []);
  return syncResponse();
}

function readState({ endpoint, signal }: Call, { metadata }: Network, member: string): Promise<NetworkState> {
  const request = {
    method: 'GET',
    path: `${resourcePath(networks, metadata)}/state`,
    query: { member },
  } as const;
  return requestOnce(endpoint, request, answerMs, signal);
}

function listSubnets({ status }: Network): readonly string[] {
  return [status?.ipv4Address, status?.ipv6Address].filter((one) => one !== undefined);
}

async function showState(call: Call): Promise<Reply> {
  const network = await getNetwork(call);
  const member = call.target ?? call.server.memberName;
  const isUp =
    network.status?.members?.some(({ name, state }) => name === member && state === 'Created') === true;
  const state = isUp && network.spec.type === 'bridge' ? await readState(call, network, member) : undefined;
  const { received, sent } = state?.counters[network.metadata.name] ?? {};
  const addresses = listSubnets(network).map((subnet) => {
    const [address = '', netmask] = subnet.split('/');
    return { family: address.includes(':') ? 'inet6' : 'inet', address, netmask, scope: 'global' };
  });
  const { hwaddr = '', mtu } = networkSettings(network).bridge;
  return syncResponse({
    addresses,
    hwaddr,
    mtu: network.spec.mtu ?? mtu,
    state: isUp ? 'up' : 'down',
    type: 'broadcast',
    counters: {
      bytes_received: received?.bytes ?? 0,
      packets_received: received?.packets ?? 0,
      bytes_sent: sent?.bytes ?? 0,
      packets_sent: sent?.packets ?? 0,
    },
  });
}

/** Lists only the project's leases, as LXD does. */
async function listLeases(call: Call): Promise<Reply> {
  const network = await getNetwork(call);
  const lease =
    (hostname: string, hwaddr: string, location: string, type = 'dynamic') =>
    (address: string) => ({ hostname, hwaddr, address, type, location });
  if (spansMembers(network)) {
    const ports = await listObjects(call, networkPorts, `spec.network=${network.metadata.name}`);
    return syncResponse(
      ports.flatMap((port) =>
        addressesOfPort(port).map(lease(port.spec.instance, port.spec.hwaddr, port.spec.member)),
      ),
    );
  }
  const owners = new Map(
    (await listUsedByEntries(call, listObjects)).flatMap(({ metadata: { name, uid = '' }, devices }) =>
      Object.entries(devices).map(([device, { nic }]) => [deviceId(uid, device), { name, nic }] as const),
    ),
  );
  const holders = network.spec.type === 'bridge' ? (network.status?.members ?? []) : [];
  const parts = holders.map(async ({ name: member }) => {
    // An offline member's leases are omitted.
    const state = await readState(call, network, member).catch(
      ignoreReasons('ServiceUnavailable', 'Timeout'),
    );
    return (state?.leases ?? []).flatMap(({ port, hwaddr, addresses }) => {
      const owner = owners.get(port);
      const type = owner?.nic?.ipv4Address === undefined ? 'dynamic' : 'static';
      return owner === undefined ? [] : addresses.map(lease(owner.name, hwaddr, member, type));
    });
  });
  return syncResponse((await Promise.all(parts)).flat());
}
