import { withoutWitnesses, isWitness } from '../../api/cluster/witness.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import { asObject, asText, parseJson } from '../../base/json-object.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import { mergeDiff } from '../../runtime/commit.ts';
import type { Call } from '../call.ts';
import { changeObject, findObject, getObject, listIfAllowed } from '../objects.ts';
import { LxdError } from '../reply.ts';
import type { MergeRequestIntoView } from './requests.ts';
import { mapConfined } from '../../base/confine-error.ts';

/*
 * LXD defines a pool or a network member by member, and then creates it with one more request. An object would take effect at
 * once, so until that request each definition is an annotation of its Member.
 */

const pendingAnnotation = 'muster.dev/lxd-pending';

type Kind = 'Network' | 'Pool';

/** Pools or networks. A tenant may use them without being allowed to read them. */
export interface PoolOrNetworkKind<T extends KubernetesObject> {
  readonly kind: Kind;
  readonly resource: Resource<T>;
  readonly ownKeys: RegExp;
  readonly listUsable: (call: Call) => Promise<readonly T[]>;
}

export interface Definition {
  readonly name: string;
  /** The driver of a pool. */
  readonly type: string;
  readonly config: LxdConfigMap;
}

export interface PendingPoolOrNetwork extends Omit<Definition, 'config'> {
  /** The member-specific config keys, by member name. */
  readonly configs: ReadonlyMap<string, LxdConfigMap>;
  /** The cluster-wide config keys of a creation that has failed on a member. The next attempt uses them again. */
  readonly failed: LxdConfigMap | undefined;
}

function readAll({ metadata }: Member) {
  return asObject(parseJson(metadata.annotations?.[pendingAnnotation] ?? ''));
}

function readValues(given: unknown): LxdConfigMap {
  return Object.fromEntries(Object.entries(asObject(given)).map(([name, text]) => [name, asText(text)]));
}

async function listPending(call: Call, kind: Kind): Promise<readonly PendingPoolOrNetwork[]> {
  const all = ((await listIfAllowed(call, members)) ?? []).flatMap((member) =>
    Object.entries(readAll(member))
      .filter(([key]) => key.startsWith(`${kind}/`))
      .map(([key, value]) => ({ key, member: member.metadata.name, stored: asObject(value) })),
  );
  return [...Map.groupBy(all, ({ key }) => key)].map(([key, parts]) => {
    const errored = parts.find(({ stored }) => stored['isErrored'] === true);
    return {
      name: key.slice(kind.length + 1),
      type: asText(parts[0]?.stored['type']),
      configs: new Map(parts.map(({ member, stored }) => [member, readValues(stored['config'])])),
      failed: errored && readValues(errored.stored['shared']),
    };
  });
}

export async function findPending(
  call: Call,
  kind: Kind,
  name: string,
): Promise<PendingPoolOrNetwork | undefined> {
  return (await listPending(call, kind)).find((one) => one.name === name);
}

/** Returns LXD's view of all pools or networks, including pending ones: those defined for a member, but not created yet. */
export async function listPoolOrNetworkViews<T extends KubernetesObject>(
  call: Call,
  { kind, resource, listUsable }: PoolOrNetworkKind<T>,
  view: (object: T) => { readonly name: string },
  isListed: (object: T) => boolean = () => true,
): Promise<readonly { readonly name: string }[]> {
  const all = await listIfAllowed(call, resource);
  // As in LXD, a restricted client gets no `config`, which has the hosts' paths, interfaces and addresses.
  if (all === undefined)
    return (await listUsable(call)).map((one) => ({ ...view(one), config: {}, locations: [] }));
  const pending = (await listPending(call, kind)).filter(
    ({ name }) => !all.some(({ metadata }) => metadata.name === name),
  );
  return [...mapConfined(all.filter(isListed), view), ...pending.map((one) => viewPending(call, kind, one))];
}

/** Records a pending pool or network with the config keys of the member in `?target=`. */
export async function definePending<T extends KubernetesObject>(
  call: Call,
  { kind, ownKeys, resource }: PoolOrNetworkKind<T>,
  { name, type, config }: Definition,
  build: (configs: PendingPoolOrNetwork['configs']) => T,
): Promise<void> {
  // Checks the name, the values and the caller's permission.
  const trial = build(new Map([[call.target ?? '', config]]));
  await call.clusterApi.create(resource, trial, call.signal, { isDryRun: true });
  const member = await getObject(call, members, call.target ?? '', 'Cluster member');
  requireOwn(config, ownKeys);
  const pending = await findPending(call, kind, name);
  if (pending?.configs.has(member.metadata.name) === true)
    throw new LxdError(
      400,
      `The ${kind.toLowerCase()} is already defined on member "${member.metadata.name}"`,
    );
  requireSameType(kind, pending, type);
  await writeDefinition(call, member, `${kind}/${name}`, { type, config });
}

/** Changes a pending object's keys for the member in `?target=`, without validation. Returns false if it is not pending. */
export async function changePending<T extends KubernetesObject>(
  call: Call,
  { kind, resource, ownKeys }: PoolOrNetworkKind<T>,
  name: string,
  merge: MergeRequestIntoView,
): Promise<boolean> {
  const member = await (call.target && getObject(call, members, call.target, 'Cluster member'));
  const pending = await findPending(call, kind, name);
  if (pending === undefined || (await findObject(call, resource, name)) !== undefined) return false;
  const before = pending.configs.get(call.target ?? '');
  if (!member || before === undefined)
    throw new LxdError(400, `${kind} "${name}" is not created yet: only a member's keys can be changed`);
  const config = merge(viewPending(call, kind, pending)).values('config') ?? {};
  const { own, shared } = splitConfig(config, ownKeys);
  requireOwn(shared, ownKeys);
  await writeDefinition(call, member, `${kind}/${name}`, { config: mergeDiff(before, own) ?? {} });
  return true;
}

/** Calls `create` with the cluster-wide and per-member keys. If a member fails, the pending definitions stay for a retry. */
export async function completePending<T extends KubernetesObject>(
  call: Call,
  { kind, ownKeys }: PoolOrNetworkKind<T>,
  { name, type, config }: Definition,
  create: (shared: LxdConfigMap, configs: PendingPoolOrNetwork['configs']) => Promise<void>,
): Promise<void> {
  const pending = await findPending(call, kind, name);
  const all = (await listIfAllowed(call, members)) ?? [];
  const names = withoutWitnesses(all).map(({ metadata }) => metadata.name);
  const { own, shared } = splitConfig(config, ownKeys);
  const [ownKey] = Object.keys(own);
  // The only member of a cluster needs no `?target=`.
  const isAlone = pending === undefined && names.length === 1;
  if (ownKey !== undefined && !isAlone)
    throw new LxdError(400, `Config key "${ownKey}" is cluster member specific`);
  requireSameType(kind, pending, type);
  const missing = names.filter((one) => pending?.configs.has(one) === false);
  if (missing.length > 0) throw new LxdError(400, `${kind} not defined on nodes: ${missing.join(', ')}`);
  const { failed, configs = new Map(isAlone ? names.map((one) => [one, own]) : []) } = pending ?? {};
  if (failed !== undefined && Object.keys(shared).length > 0)
    throw new LxdError(
      400,
      `${kind} "${name}" keeps the keys of its failed creation: repeat it without keys`,
    );
  // A script that defines it on every member also names a witness, which creates nothing.
  const witnesses = all.filter(isWitness).map(({ metadata }) => metadata.name);
  const ofHosts = new Map([...configs].filter(([member]) => !witnesses.includes(member)));
  await create(failed ?? shared, ofHosts).catch(async (error: unknown) => {
    if (error instanceof LxdError && error.code === 500)
      await changeDefinitions(call, `${kind}/${name}`, { isErrored: true, shared });
    throw error;
  });
  await clearPending(call, kind, name);
}

export function splitConfig(config: LxdConfigMap, ownKeys: RegExp): Record<'own' | 'shared', LxdConfigMap> {
  const given = Object.entries(config).filter(([, value]) => value !== '');
  const { own = [], shared = [] } = Object.groupBy(given, ([key]) => (ownKeys.test(key) ? 'own' : 'shared'));
  return { own: Object.fromEntries(own), shared: Object.fromEntries(shared) };
}

/** Deletes the pending definitions, and returns whether there were any. */
export function clearPending(call: Call, kind: Kind, name: string): Promise<boolean> {
  return changeDefinitions(call, `${kind}/${name}`, null);
}

async function changeDefinitions(call: Call, key: string, patch: object | null): Promise<boolean> {
  const holders = ((await listIfAllowed(call, members)) ?? []).filter((one) =>
    Object.hasOwn(readAll(one), key),
  );
  for (const member of holders) await writeDefinition(call, member, key, patch);
  return holders.length > 0;
}

function viewPending({ target }: Call, kind: Kind, { name, type, configs, failed }: PendingPoolOrNetwork) {
  return {
    name,
    description: '',
    config: target === undefined ? (failed ?? {}) : (configs.get(target) ?? {}),
    status: failed === undefined ? 'Pending' : 'Errored',
    locations: [...configs.keys()],
    used_by: [],
    ...(kind === 'Pool' ? { driver: type } : { type, managed: true }),
  };
}

/** Returns the fields that a pool and a network have in common, with the member-specific config keys of `member`. */
export function toLxdPoolOrNetworkFields(
  { target }: Call,
  parts: readonly { readonly name: string; readonly state: string }[] = [],
): { readonly status: string; readonly locations: readonly string[]; readonly member: string | undefined } {
  const locations = parts.map(({ name }) => name);
  const status = ['Errored', 'Unavailable', 'Created'].find((one) =>
    parts.some(({ state }) => state === one),
  );
  return {
    status: status ?? 'Pending',
    locations,
    member: target ?? (parts.length === 1 ? locations[0] : undefined),
  };
}

function requireOwn(config: LxdConfigMap, ownKeys: RegExp): void {
  const shared = Object.keys(config).find((key) => !ownKeys.test(key));
  if (shared !== undefined)
    throw new LxdError(400, `Config key "${shared}" may not be used as member-specific key`);
}

function requireSameType(kind: Kind, pending: PendingPoolOrNetwork | undefined, type: string): void {
  if (pending !== undefined && pending.type !== type)
    throw new LxdError(400, `${kind} "${pending.name}" is pending as "${pending.type}", not "${type}"`);
}

async function writeDefinition(call: Call, member: Member, key: string, value: object | null): Promise<void> {
  await changeObject(call, members, member, (stored) => {
    const all = patchSpec(readAll(stored), { [key]: value });
    const annotations = { [pendingAnnotation]: Object.keys(all).length === 0 ? null : JSON.stringify(all) };
    return patchSpec(stored, { metadata: { annotations } });
  });
}
