import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Network } from '../../api/generated/network.ts';
import { instances, members, networks, profiles } from '../../api/generated/resources.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import { describeError } from '../../base/describe-error.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { printValue } from '../shared/sanitize-console.ts';
import { createObject } from '../shared/create-object.ts';
import { openInstanceOrProfile } from '../instance/shared/configured.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { findChangeBlocker } from '../instance/shared/find-change-blocker.ts';
import { getInstance } from '../instance/shared/instance-access.ts';
import { requireExisting } from '../instance/shared/require-existing.ts';
import { createListCommand } from '../shared/list-command.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { suggestValidValues } from '../../base/suggest-valid-values.ts';
import { formatObject, type Column } from '../shared/output.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitUntilReady } from '../shared/wait-until-ready.ts';
import { formatSetting, withLxdConfigKeys } from '../../lxd/network-settings.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { editObject } from '../shared/forms/edit-object.ts';
import { networkForm } from '../../lxd/forms/network-forms.ts';
import { deleteObjects, nameUsersOfKind } from '../shared/delete-object.ts';

interface TargetFlags {
  readonly target?: string;
}

const columns: readonly Column<Network>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'TYPE', cell: ({ spec }) => spec.type },
  { title: 'MODE', cell: ({ spec }) => (spec.type === 'bridge' ? (spec.bridge?.mode ?? 'standard') : '') },
  { title: 'IPV4', cell: ({ status }) => status?.ipv4Address },
  { title: 'IPV6', cell: ({ status }) => status?.ipv6Address },
  { title: 'READY', cell: ({ status }) => findCondition(status, 'Ready')?.status },
  { title: 'IN USE', cell: ({ status }) => findCondition(status, 'InUse')?.status },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export const listNetworks = createListCommand(networks, columns);

export async function showNetwork(connection: ClusterConnection, name: string): Promise<void> {
  process.stdout.write(formatObject(await getNetwork(connection, name), columns, 'yaml'));
}

export async function editNetwork(
  connection: ClusterConnection,
  name: string,
  { target }: TargetFlags,
): Promise<void> {
  await requireTarget(connection, target);
  await editObject(connection, networks, await getNetwork(connection, name), {
    form: networkForm,
    site: { member: target },
  });
}

export async function getNetwork({ clusterApi, signal }: ClusterConnection, name: string): Promise<Network> {
  const found = await clusterApi.get(networks, { name }, signal);
  if (found !== undefined) return found;
  const names = (await clusterApi.list(networks, {}, signal)).items.map(({ metadata }) => metadata.name);
  const known =
    names.length === 0 ? 'create one with "muster network create"' : suggestValidValues(name, names);
  throw new UsageError(`network "${name}" does not exist; ${known}`);
}

export async function createNetwork(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
  { input, target, type }: InputFlags & Partial<Pick<Network['spec'], 'type'>> & TargetFlags,
): Promise<void> {
  const stored = { type: type ?? 'bridge' };
  const given = await readInputDocument(connection, networks, {
    input,
    form: networkForm,
    stored,
    site: { member: target },
  });
  const base = { ...stored, ...given.spec, ...(type !== undefined && { type }) };
  const spec =
    input !== undefined && words.length === 0 ? base : withLxdConfigKeys(base, readKeyValues(words), target);
  await requireTarget(connection, target);
  const ifTaken = `network "${name}" already exists; change it with "muster network set", with --target for one member`;
  const created = await given.write(() =>
    createObject(connection, networks, name, { metadata: given.metadata, spec }, ifTaken),
  );
  const { status } = await untilWorks(
    connection,
    created,
    `or delete it with "muster network delete ${name}"`,
  );
  const subnets = [status?.ipv4Address, status?.ipv6Address].filter((subnet) => subnet !== undefined);
  console.error([`Network ${name} is ready on all online members`, ...subnets].join(', '));
}

function requireTarget(connection: ClusterConnection, target: string | undefined): Promise<void> {
  return requireExisting(connection, '', [['member', members, target === undefined ? [] : [target]]]);
}

/** Waits until the network is ready. The spec stays written if that fails. A peer that does not answer only causes a note. */
async function untilWorks(connection: ClusterConnection, written: Network, wayOut: string): Promise<Network> {
  const { name } = written.metadata;
  const network = await waitUntilReady(connection, networks, written).catch((error: unknown) => {
    connection.signal.throwIfAborted();
    throw new Error(`${describeError(error)}; it continues once that is fixed, ${wayOut}`);
  });
  const peered = findCondition(network.status, 'Peered');
  if (peered?.reason === 'Pending') console.error(`Network ${name} is waiting for a peer: ${peered.message}`);
  return network;
}

export async function printSetting(
  connection: ClusterConnection,
  name: string,
  key: string,
  { target }: TargetFlags,
): Promise<void> {
  await requireTarget(connection, target);
  printValue(formatSetting((await getNetwork(connection, name)).spec, key, target));
}

export async function setNetwork(
  connection: ClusterConnection,
  name: string,
  words: readonly string[],
  flags: TargetFlags,
): Promise<void> {
  await requireTarget(connection, flags.target);
  await change(connection, name, (spec) => withLxdConfigKeys(spec, readKeyValues(words), flags.target));
}

export function unsetNetwork(
  connection: ClusterConnection,
  name: string,
  key: string,
  flags: TargetFlags,
): Promise<void> {
  return change(connection, name, (spec) =>
    withLxdConfigKeys(spec, new Map([[key, undefined]]), flags.target),
  );
}

/** The member list is replaced whole, so the write is conditional on the version that was read. */
async function change(
  connection: ClusterConnection,
  name: string,
  edit: (spec: Network['spec']) => Network['spec'],
): Promise<void> {
  const { clusterApi, signal } = connection;
  await retryOnConflict(async () => {
    const {
      metadata: { resourceVersion },
      spec,
      status: before,
    } = await getNetwork(connection, name);
    const patch = { metadata: { resourceVersion }, spec: mergeDiff(spec, edit(spec)) };
    const changed = await clusterApi.mergePatch(networks, { name }, patch, {}, signal);
    const { status } = await untilWorks(connection, changed, 'and the change stays until you revert it');
    const hasLeftSubnet = (['ipv4Address', 'ipv6Address'] as const).some(
      (field) => before?.[field] !== undefined && before[field] !== status?.[field],
    );
    if (hasLeftSubnet && isTrue(status, 'InUse'))
      console.error(
        `Running instances on ${name} still have addresses in the old subnet, and are cut off: restart them`,
      );
  });
}

export async function attachNetwork(
  connection: ClusterConnection,
  network: string,
  name: string,
  device: string | undefined,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  await requireExisting(connection, namespace, [['network', networks, [network]]]);
  const taken = new Set(Object.keys(await readDevices(connection, name)));
  const chosen =
    device ??
    Array.from({ length: taken.size + 1 }, (_, index) => `eth${index}`).find((one) => !taken.has(one)) ??
    '';
  if (taken.has(chosen))
    throw new UsageError(`${name} already has a device ${chosen}; omit the name to get a free one`);
  const spec = { devices: { [chosen]: { type: 'nic', nic: { network } } } };
  const changed = await clusterApi.mergePatch(instances, { namespace, name }, { spec }, {}, signal);
  const blocker = await findChangeBlocker(connection, changed);
  console.error(
    blocker === undefined
      ? `${name} has the NIC ${chosen} on ${network}; configure it inside the instance`
      : `the NIC ${chosen} on ${network} was added to ${name}, but: ${blocker}`,
  );
}

export async function detachNetwork(
  connection: ClusterConnection,
  network: string,
  name: string,
  device: string | undefined,
): Promise<void> {
  const instance = await openInstanceOrProfile(connection, 'instance', name);
  const nics = Object.entries(instance.spec.devices ?? {})
    .filter(([one, { nic }]) => nic?.network === network && (device ?? one) === one)
    .map(([one]) => one);
  const [nicInfo] = nics;
  if (nicInfo === undefined) {
    const remedy = `to mask a profile's NIC, use "muster config device add ${name} DEVICE none"`;
    throw new UsageError(`${name} itself has no such NIC on ${network}; ${remedy}`);
  }
  if (nics.length > 1)
    throw new UsageError(`${name} has the NICs ${nics.join(', ')} on ${network}: name one`);
  await instance.change({ devices: { [nicInfo]: null } });
}

async function readDevices(connection: ClusterConnection, name: string): Promise<object> {
  const { clusterApi, namespace, signal } = connection;
  const instance = await getInstance(connection, name);
  const { items } = await clusterApi.list(profiles, { namespace }, signal);
  return (expandSpec(instance, items) ?? instance.spec).devices ?? {};
}

export async function deleteNetwork(connection: ClusterConnection, name: string): Promise<void> {
  await deleteObjects(connection, networks, [await getNetwork(connection, name)], {
    done: `Network ${name} deleted`,
    refuse(blocking) {
      const routed = nameUsersOfKind(blocking, networks.kind);
      return routed === undefined
        ? `network "${name}" is used by ${blocking.names}; detach or delete its users first`
        : `network "${name}" is the uplink of ${routed}; change that network's uplink, or delete it first`;
    },
  });
}
