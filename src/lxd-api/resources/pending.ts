import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { asObject, asText, parseJson } from '../../base/json-object.ts';
import type { Values } from '../../lxd/lxd-objects.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import type { Call } from '../call.ts';
import { changeObject, getObject, listIfAllowed } from '../objects.ts';
import { LxdError } from '../reply.ts';

/*
 * LXD defines a pool or a network member by member, and then creates it with one more request. An object would take effect at
 * once, so until that request each definition is an annotation of its Member.
 */

const pendingAnnotation = 'muster.dev/lxd-pending';

type Kind = 'Network' | 'Pool';

export interface Definition {
  readonly name: string;
  /** The driver of a pool. */
  readonly type: string;
  readonly config: Values;
}

export interface Pending extends Omit<Definition, 'config'> {
  /** By member. */
  readonly configs: ReadonlyMap<string, Values>;
}

function readAll({ metadata }: Member) {
  return asObject(parseJson(metadata.annotations?.[pendingAnnotation] ?? ''));
}

function readDefinitions(member: Member, kind: Kind): readonly (Definition & { member: string })[] {
  return Object.entries(readAll(member))
    .filter(([key]) => key.startsWith(`${kind}/`))
    .map(([key, value]) => {
      const { type, config } = asObject(value);
      const values = Object.entries(asObject(config)).map(([name, text]) => [name, asText(text)] as const);
      return {
        name: key.slice(kind.length + 1),
        type: asText(type),
        config: Object.fromEntries(values),
        member: member.metadata.name,
      };
    });
}

export async function listPending(call: Call, kind: Kind): Promise<readonly Pending[]> {
  const all = ((await listIfAllowed(call, members)) ?? []).flatMap((one) => readDefinitions(one, kind));
  return [...Map.groupBy(all, ({ name }) => name)].map(([name, parts]) => ({
    name,
    type: parts[0]?.type ?? '',
    configs: new Map(parts.map(({ member, config }) => [member, config])),
  }));
}

export async function findPending(call: Call, kind: Kind, name: string): Promise<Pending | undefined> {
  return (await listPending(call, kind)).find((one) => one.name === name);
}

/** Records the definition for `?target=`. */
export async function definePending(
  call: Call,
  kind: Kind,
  { name, type, config }: Definition,
  ownKeys: RegExp,
): Promise<void> {
  const member = await getObject(call, members, call.target ?? '', 'Cluster member');
  const shared = Object.keys(config).find((key) => !ownKeys.test(key));
  if (shared !== undefined)
    throw new LxdError(400, `Config key "${shared}" may not be used as member-specific key`);
  const pending = await findPending(call, kind, name);
  if (pending?.configs.has(member.metadata.name) === true)
    throw new LxdError(
      400,
      `The ${kind.toLowerCase()} is already defined on member "${member.metadata.name}"`,
    );
  requireSameType(kind, pending, type);
  await writeDefinition(call, member, `${kind}/${name}`, { type, config });
}

/** Returns the shared keys, and each member's own. The only member of a cluster needs no `?target=`. */
export async function gatherConfigs(
  call: Call,
  kind: Kind,
  { name, type, config }: Definition,
  ownKeys: RegExp,
): Promise<{ readonly shared: Values; readonly configs: Pending['configs'] }> {
  const [pending, all] = [await findPending(call, kind, name), (await listIfAllowed(call, members)) ?? []];
  const names = all.map(({ metadata }) => metadata.name);
  const { own, shared } = splitConfig(config, ownKeys);
  const [ownKey] = Object.keys(own);
  if (pending === undefined && names.length === 1)
    return { shared, configs: new Map(names.map((one) => [one, own])) };
  if (ownKey !== undefined) throw new LxdError(400, `Config key "${ownKey}" is cluster member specific`);
  requireSameType(kind, pending, type);
  const missing = names.filter((one) => pending?.configs.has(one) === false);
  if (missing.length > 0) throw new LxdError(400, `${kind} not defined on nodes: ${missing.join(', ')}`);
  return { shared, configs: pending?.configs ?? new Map() };
}

export function splitConfig(config: Values, ownKeys: RegExp): Record<'own' | 'shared', Values> {
  const given = Object.entries(config).filter(([, value]) => value !== '');
  const { own = [], shared = [] } = Object.groupBy(given, ([key]) => (ownKeys.test(key) ? 'own' : 'shared'));
  return { own: Object.fromEntries(own), shared: Object.fromEntries(shared) };
}

/** Deletes the pending definitions, and returns whether there were any. */
export async function clearPending(call: Call, kind: Kind, name: string): Promise<boolean> {
  const key = `${kind}/${name}`;
  const holders = ((await listIfAllowed(call, members)) ?? []).filter((one) =>
    Object.hasOwn(readAll(one), key),
  );
  for (const member of holders) await writeDefinition(call, member, key, null);
  return holders.length > 0;
}

export function viewPending({ target }: Call, { name, configs }: Pending) {
  const config = configs.get(target ?? '') ?? {};
  return { name, description: '', config, status: 'Pending', locations: [...configs.keys()], used_by: [] };
}

/** The fields that a pool and a network have in common. `member` is the one whose own keys are shown. */
export function describeParts(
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

function requireSameType(kind: Kind, pending: Pending | undefined, type: string): void {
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
