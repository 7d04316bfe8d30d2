import { isIP } from 'node:net';
import { findCondition, isTrue } from '../../api/conditions.ts';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../api/generated/network-address-set.ts';
import type {
  NetworkForward,
  NetworkForwardPort,
  NetworkForwardTarget,
} from '../../api/generated/network-forward.ts';
import { networkACLs, networkAddressSets, networkForwards } from '../../api/generated/resources.ts';
import { acceptedCondition } from '../../api/policy/forwards.ts';
import type { Resource } from '../../api/resource.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { formatObject, formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitWithProgress, waitUntilReady } from '../shared/wait-until-ready.ts';
import { suggestValidValues } from '../../base/suggest-valid-values.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { editObject } from '../shared/forms/edit-object.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import { omitUndefined } from '../../base/json-object.ts';
import { parseAction, parseDirection, parseRange, parseSelector, readAclRule } from '../../lxd/acl-rule.ts';
import type { LxdForm } from '../../lxd/forms/lxd-form.ts';
import { aclForm, addressSetForm } from '../../lxd/forms/network-forms.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { deleteObjects } from '../shared/delete-object.ts';

type Policy = NetworkACL | NetworkAddressSet | NetworkForward;

/** Returns the commands that the three policy kinds share. */
function openKind<T extends Policy>(
  resource: Resource<T>,
  own: readonly Column<T>[],
  form?: LxdForm<T['spec']>,
) {
  const columns: readonly Column<T>[] = [
    { title: 'NAME', cell: ({ metadata }) => metadata.name },
    ...own,
    { title: 'READY', cell: ({ status }) => findCondition(status, 'Ready')?.status },
    { title: 'MESSAGE', cell: ({ status }) => findCondition(status, 'Ready')?.message },
  ];
  const listAll = async ({ clusterApi, namespace, signal }: ClusterConnection) =>
    (await clusterApi.list(resource, { namespace }, signal)).items;
  const get = async (connection: ClusterConnection, name: string): Promise<T> => {
    const all = await listAll(connection);
    const found = all.find(({ metadata }) => metadata.name === name);
    if (found !== undefined) return found;
    const known =
      all.length === 0
        ? 'there is none'
        : suggestValidValues(
            name,
            all.map(({ metadata }) => metadata.name),
          );
    throw new UsageError(
      `${resource.kind} "${name}" does not exist in namespace ${connection.namespace}; ${known}`,
    );
  };
  return {
    list: async (connection: ClusterConnection, { output }: OutputFlags): Promise<void> => {
      process.stdout.write(formatObjects(await listAll(connection), columns, output));
    },
    show: async (connection: ClusterConnection, name: string): Promise<void> => {
      process.stdout.write(formatObject(await get(connection, name), columns, 'yaml'));
    },
    edit: async (connection: ClusterConnection, name: string): Promise<void> => {
      await editObject<T['spec']>(connection, resource, await get(connection, name), { form });
    },
    delete: async (connection: ClusterConnection, name: string): Promise<void> => {
      await deleteObjects(connection, resource, [await get(connection, name)]);
    },
    /** Lists are replaced whole, so the write is conditional on the version that was read. */
    async change(
      connection: ClusterConnection,
      name: string,
      edit: (spec: T['spec']) => object,
    ): Promise<void> {
      const { clusterApi, signal } = connection;
      await retryOnConflict(async () => {
        const { metadata, spec } = await get(connection, name);
        const patch = { metadata: { resourceVersion: metadata.resourceVersion }, spec: edit(spec) };
        await waitUntilReady(
          connection,
          resource,
          await clusterApi.mergePatch(resource, metadata, patch, {}, signal),
        );
      });
    },
  };
}

export const policyKinds = {
  acl: openKind(
    networkACLs,
    [
      { title: 'PRIORITY', cell: ({ spec }) => spec.priority?.toString() },
      { title: 'NICS', cell: ({ status }) => status?.nics?.toString() },
    ],
    aclForm,
  ),
  'address-set': openKind(networkAddressSets, [], addressSetForm),
  forward: openKind(networkForwards, [
    { title: 'NETWORK', cell: ({ spec }) => spec.network },
    { title: 'LISTEN ADDRESS', cell: ({ spec }) => spec.listenAddress },
  ]),
};

interface AclFlags extends InputFlags {
  readonly selector?: string;
  readonly ingress?: string;
  readonly egress?: string;
}

export async function createAcl(connection: ClusterConnection, name: string, flags: AclFlags): Promise<void> {
  const [ingress, egress] = [flags.ingress, flags.egress].map((word) =>
    word === undefined ? undefined : { defaultAction: parseAction(word) },
  );
  const instanceSelector = flags.selector === undefined ? undefined : parseSelector(flags.selector);
  const {
    spec: given,
    metadata,
    write,
  } = await readInputDocument(connection, networkACLs, { input: flags.input, form: aclForm, stored: {} });
  const spec = {
    ...patchSpec(given, omitUndefined({ ingress, egress })),
    ...(instanceSelector && { instanceSelector }),
  };
  await write(() => createObject(connection, networkACLs, name, { metadata, spec }));
}

export function addRule(
  connection: ClusterConnection,
  name: string,
  word: string,
  settings: readonly string[],
  { position }: { readonly position?: string },
): Promise<void> {
  const direction = parseDirection(word);
  const rule = readAclRule(direction, readKeyValues(settings));
  return policyKinds.acl.change(connection, name, (spec) => {
    const rules: readonly object[] = spec[direction]?.rules ?? [];
    const index = position === undefined ? rules.length : parsePosition(position, rules.length + 1);
    return { [direction]: { rules: rules.toSpliced(index, 0, rule) } };
  });
}

export function removeRule(
  connection: ClusterConnection,
  name: string,
  word: string,
  position: string,
): Promise<void> {
  const direction = parseDirection(word);
  return policyKinds.acl.change(connection, name, (spec) => {
    const rules: readonly object[] = spec[direction]?.rules ?? [];
    return { [direction]: { rules: rules.toSpliced(parsePosition(position, rules.length), 1) } };
  });
}

export async function createAddressSet(
  connection: ClusterConnection,
  name: string,
  addresses: string[],
  { input }: InputFlags,
): Promise<void> {
  const {
    spec: given,
    metadata,
    write,
  } = await readInputDocument(connection, networkAddressSets, { input, form: addressSetForm, stored: {} });
  const spec = { ...given, addresses: [...(given.addresses ?? []), ...addresses] };
  const created = await write(() => createObject(connection, networkAddressSets, name, { metadata, spec }));
  await waitUntilReady(connection, networkAddressSets, created);
}

export function addAddresses(
  connection: ClusterConnection,
  name: string,
  added: readonly string[],
): Promise<void> {
  return policyKinds['address-set'].change(connection, name, ({ addresses = [] }) => ({
    addresses: [...new Set([...addresses, ...added])],
  }));
}

export function removeAddresses(
  connection: ClusterConnection,
  name: string,
  removed: readonly string[],
): Promise<void> {
  return policyKinds['address-set'].change(connection, name, ({ addresses = [] }) => {
    const stranger = removed.find((one) => !addresses.includes(one));
    if (stranger !== undefined) throw new UsageError(`address set ${name} has no entry ${stranger}`);
    return { addresses: addresses.filter((one) => !removed.includes(one)) };
  });
}

export async function createForward(
  connection: ClusterConnection,
  ...[name, network, listenAddress, words, { input, port = [] }]: [
    string,
    string,
    string,
    readonly string[],
    InputFlags & { readonly port?: readonly string[] },
  ]
): Promise<void> {
  const ports = port.length === 0 ? undefined : port.map(parseForwardPort);
  const {
    spec: given,
    metadata,
    write,
  } = await readInputDocument(connection, networkForwards, { input, stored: {} });
  const spec = { ...given, network, listenAddress, ...(ports && { ports }), targets: words.map(parseTarget) };
  const created = await write(() => createObject(connection, networkForwards, name, { metadata, spec }));
  const { status } = await waitWithProgress(connection, networkForwards, created, (seen) =>
    isTrue(seen.status, acceptedCondition),
  );
  console.error(`Forward ${name} has ${listenAddress}: ${findCondition(status, 'Ready')?.message ?? ''}`);
}

function parsePosition(text: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text) - 1;
  throw new UsageError(
    max === 0 ? 'it has no rule in that direction' : `the position must be 1 to ${max}, not "${text}"`,
  );
}

/** Parses `443`, `443:8443` or `8000-8010`, each with an optional `/udp`. */
export function parseForwardPort(word: string): NetworkForwardPort {
  const [, range, target, protocol] = /^(\d+(?:-\d+)?)(?::(\d+))?(?:\/(tcp|udp))?$/.exec(word) ?? [];
  if (range === undefined)
    throw new UsageError(`"${word}" is not a port: write 443, 443:8443, 8000-8010 or 53/udp`);
  return {
    ...parseRange(range),
    ...(target === undefined ? {} : { targetPort: Number(target) }),
    ...(protocol === 'udp' ? { protocol: 'UDP' } : {}),
  };
}

export function parseTarget(word: string): NetworkForwardTarget {
  if (isIP(word) !== 0) return { address: word };
  return word.includes('=') ? { instanceSelector: parseSelector(word) } : { instance: word };
}
