import { isIP } from 'node:net';
import { ignoreReasons } from '../../api/api-error.ts';
import type { NetworkForward } from '../../api/generated/network-forward.ts';
import type { Network } from '../../api/generated/network.ts';
import { networkForwards, networks } from '../../api/generated/resources.ts';
import { admitsNamespace } from '../../api/network/network.ts';
import {
  acceptedCondition,
  hasDuplicatePort,
  isListenAddressGranted,
  listForwardedPorts,
} from '../../api/policy/forwards.ts';
import { keyOf } from '../../api/resource.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import { containsSubnet } from '../../base/net/subnets.ts';
import { withoutEmptyFields } from '../../lxd/acl-rule.ts';
import { formatForwardPort, readForwardPorts } from '../../lxd/forward-ports.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { userKeyRules } from '../../lxd/network-settings.ts';
import { toLxdConfig, writeConfig } from '../../lxd/views/config-view.ts';
import { shortHashOfField, readVerbatimValues, withVerbatimValues } from '../../lxd/views/spellings.ts';
import { waitForCondition } from '../../runtime/wait-for.ts';
import type { Body } from '../body.ts';
import type { Call, RouteGroup } from '../call.ts';
import { pathOf, replyWithList } from '../collection.ts';
import { grantOnNetwork, autoGrantsHostAccess, revokeOnNetworks } from '../instances/grants.ts';
import { checkWordCount } from '../check-field-size.ts';
import { findObject, listObjects } from '../objects.ts';
import { listUsableNetworks } from '../own-projects.ts';
import { createdResponse, LxdError, notFound, syncResponse, type Reply } from '../reply.ts';
import { replyWithEtag, buildPutAndPatchRoutes } from './requests.ts';
import { buildObject, changeOrRevert, deleteAfterFailure, removeAndWait } from './writes.ts';
import { confineError } from '../../base/confine-error.ts';

/** The NetworkForwards of one listen address, which LXD shows as one forward. */
type Group = readonly [NetworkForward, ...NetworkForward[]];

const path = '/networks/:name/forwards/:address';
/** The API's limit of ports for a forward. A longer list is left to the API to reject, and is not checked for overlaps. */
const maxPorts = 20;
const blankPort = { description: '', protocol: '', listen_port: '', target_port: '', target_address: '' };

export const forwardRoutes: RouteGroup = {
  extensions: ['network_forward'],
  routes: [
    {
      method: 'GET',
      path: '/networks/:name/forwards',
      handle: async (call) =>
        replyWithList(
          call,
          [...(await listGroups(call))].flatMap(
            ([address, group]) => confineError(`forward ${address}`, () => viewForward(group)) ?? [],
          ),
          (view) => locate(call, view.listen_address),
        ),
    },
    { method: 'POST', path: '/networks/:name/forwards', handle: createForward },
    { method: 'GET', path, handle: async (call) => replyWithEtag(viewForward(await getGroup(call))) },
    ...buildPutAndPatchRoutes(path, async (call, merge) => {
      const network = await getNetwork(call);
      const [forward, ...others] = await getGroup(call);
      await changeOrRevert(call, networkForwards, forward, {
        change(stored) {
          const { targets } = stored.spec;
          if (others.length > 0 || targets.length > 1 || targets.some(({ address }) => address === undefined))
            throw new LxdError(400, 'LXD cannot express this forward; edit it with kubectl');
          return writeForward(stored, merge(viewForward([stored])), network);
        },
        settle: (changed) => waitUntilAccepted(call, changed),
      });
    }),
    {
      method: 'DELETE',
      path,
      async handle(call) {
        for (const forward of await getGroup(call)) {
          await removeAndWait(call, networkForwards, forward);
          await revokeOnNetworks(call, keyOf(forward), 'listenAddresses');
        }
        return syncResponse();
      },
    },
  ],
};

function locate(call: Call, address: string): string {
  return pathOf(['networks', call.param('name'), 'forwards', address], call.namespace);
}

/** A tenant may have forwards on a network without being allowed to read it. */
async function getNetwork(call: Call): Promise<Network> {
  const name = call.param('name');
  const network =
    (await findObject(call, networks, name).catch(ignoreReasons('Forbidden'))) ??
    (await listUsableNetworks(call)).find(({ metadata }) => metadata.name === name);
  if (network === undefined) throw notFound('Network');
  return network;
}

async function listGroups(call: Call): Promise<ReadonlyMap<string, Group>> {
  const { name } = (await getNetwork(call)).metadata;
  const own = (await listObjects(call, networkForwards)).filter(({ spec }) => spec.network === name);
  return Map.groupBy(own, ({ spec }) => canonicalIp(spec.listenAddress)) as Map<string, [NetworkForward]>; // no group is empty
}

async function getGroup(call: Call): Promise<Group> {
  const address = call.param('address');
  const group = (await listGroups(call)).get(isIP(address) === 0 ? '' : canonicalIp(address));
  if (group === undefined) throw notFound('Network forward');
  return group;
}

async function createForward(call: Call): Promise<Reply> {
  const network = await getNetwork(call);
  const body = await call.readBody();
  const given = body.text('listen_address') ?? '';
  if (
    isIP(given) === 0 ||
    ['0.0.0.0/8', '224.0.0.0/4', '::', 'ff00::/8'].some((one) => containsSubnet(one, given))
  )
    throw new LxdError(400, 'listen_address must be a unicast IP address');
  const spec = { network: network.metadata.name, listenAddress: canonicalIp(given), targets: [] };
  if ((await listGroups(call)).has(spec.listenAddress))
    throw new LxdError(409, 'A forward for that listen address already exists');
  const name = `${spec.network}-${spec.listenAddress.replace(/:$/, ':0')}`.replaceAll(/[.:]/g, '-');
  const draft = writeForward(buildObject(call, networkForwards, { name }, { spec }), body, network);
  body.finish();
  const needsGrant =
    autoGrantsHostAccess(call, call.namespace) &&
    admitsNamespace(network, call.namespace) &&
    !isListenAddressGranted(draft, network);
  const forward = await call.clusterApi.create(networkForwards, draft, call.signal);
  const key = keyOf(forward);
  const subnet = `${spec.listenAddress}/${isIP(given) === 4 ? 32 : 128}`;
  try {
    if (needsGrant)
      await grantOnNetwork(call, { key, field: 'listenAddresses', network: spec.network, subnet });
    await waitUntilAccepted(call, forward, needsGrant);
  } catch (error) {
    await deleteAfterFailure(call, networkForwards, forward);
    if (needsGrant) await revokeOnNetworks({ ...call, signal: call.lasting }, key, 'listenAddresses');
    throw error;
  }
  return createdResponse(locate(call, spec.listenAddress));
}

/** Waits until the forward is accepted. `NotAllowed` is not final just after a grant, which the controller may see late. */
function waitUntilAccepted(call: Call, forward: NetworkForward, isJustGranted = false): Promise<unknown> {
  return waitForCondition(
    call,
    networkForwards,
    forward,
    acceptedCondition,
    ({ message, reason, status }) => {
      if (status === 'True' || (isJustGranted && reason === 'NotAllowed'))
        return status === 'True' || message;
      throw new LxdError(400, `The forward is refused: ${message}`);
    },
  );
}

function viewForward(group: Group) {
  const [first] = group;
  const whole = group.find((one) => listForwardedPorts(one) === undefined);
  return {
    listen_address: first.spec.listenAddress,
    description: first.spec.description ?? '',
    config: { ...toLxdConfig(userKeyRules, first), ...(whole && { target_address: showTargets(whole) }) },
    ports: group.flatMap(showPorts).map((port) => ({ ...blankPort, ...port })),
    location: '',
  };
}

/** Targets that are chosen by name or label are shown with their present addresses. */
function showTargets({ spec, status }: NetworkForward): string {
  const isFixed = spec.targets.every(({ address }) => address !== undefined);
  return (isFixed ? spec.targets : (status?.targets ?? [])).map(({ address }) => address).join(',');
}

function showPorts(forward: NetworkForward): readonly LxdConfigMap[] {
  const { ports = [] } = forward.spec;
  const [guard, written] = readVerbatimValues(forward, 'ports').get('ports') ?? [];
  if (guard === shortHashOfField(ports) && Array.isArray(written)) return written.map(withoutEmptyFields);
  return ports.map((port) => formatForwardPort(port, showTargets(forward)));
}

function writeForward(stored: NetworkForward, body: Body, { status }: Network): NetworkForward {
  const { target_address: address = '', ...config } = body.values('config') ?? {};
  const given = (body.objects('ports') ?? []).map((port) => {
    const values = withoutEmptyFields(
      Object.fromEntries(Object.keys(blankPort).map((key) => [key, port.text(key)])),
    );
    port.finish();
    return values;
  });
  checkWordCount('ports', given);
  if (given.some((port) => port['target_address'] === address))
    throw new LxdError(400, 'The target address of a port must differ from the default one');
  const ports = given.flatMap(readForwardPorts);
  const spec = {
    ...stored.spec,
    description: body.text('description'),
    targets: address === '' ? [] : [{ address }],
    ports: ports.length === 0 ? undefined : ports,
    otherPorts: (address !== '' && ports.length > 0) || undefined,
  };
  if (ports.length <= maxPorts && hasDuplicatePort({ spec }))
    throw new LxdError(400, 'Two of the ports overlap');
  const subnet = (spec.listenAddress.includes(':') ? status?.ipv6Address : status?.ipv4Address) ?? '';
  const stray = [address, ...ports.map(({ targetAddress = '' }) => targetAddress)].find(
    (one) => one !== '' && (isIP(one) === 0 || !containsSubnet(subnet, one)),
  );
  if (stray !== undefined) throw new LxdError(400, `The target "${stray}" is not in the network's subnet`);
  const spellings = new Map(given.length === 0 ? [] : [['ports', [shortHashOfField(ports), given] as const]]);
  return withVerbatimValues(
    writeConfig<NetworkForward>(userKeyRules, { ...stored, spec }, config),
    'ports',
    spellings,
  );
}
