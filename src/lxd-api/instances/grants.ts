// With `spec.lxdAPI.grantIn` of the Cluster, an administrator's request grants the host access that it adds. What an instance
// asked for before stays ungranted, because a tenant may have written it.
import { isDeepStrictEqual } from 'node:util';
import { ignoreReasons } from '../../api/api-error.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { clusters, instances, networks, profiles } from '../../api/generated/resources.ts';
import { expandPresent } from '../../api/instance/expand-instance.ts';
import { findHostAccess, listDenied, type Denial, type HostGrant } from '../../api/instance/host-access.ts';
import { clusterName, defaultNamespace, mastersGroup } from '../../api/names.ts';
import {
  isMet,
  listRouteNeeds,
  withAutomaticGrant,
  withoutAutomaticGrants,
  type NetworkNeed,
} from '../../api/network/automatic-grants.ts';
import { keyOf } from '../../api/resource.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { Call } from '../call.ts';
import { changeObject, findObject, getObject, listIfAllowed, listObjects } from '../objects.ts';

type Change = readonly [before: Instance | undefined, after: Instance];

/** The grant of a copy precedes its instance, which may take this long to appear. */
const orphanMs = 3_600_000;

/** Whether the caller's request is to grant what it asks for. The API still checks each write of a grant. */
export function isGranting({ caller, server }: Call, namespace: string): boolean {
  return (
    caller.groups.includes(mastersGroup) &&
    server.listGrantingNamespaces().some((one) => [namespace, '*'].includes(one))
  );
}

/** `formerProfile` replaces the profile of its name in each `before`. */
export async function grantNew(
  call: Call,
  changes: readonly Change[],
  formerProfile?: Profile,
): Promise<void> {
  if (!isGranting(call, call.namespace)) return;
  const known = await listObjects(call, profiles);
  const formerly = formerProfile === undefined ? known : [formerProfile, ...known];
  await addGrants(call, (cluster) =>
    changes.map(([before, after]) => {
      const old = before === undefined ? [] : listLacking(cluster, before, formerly);
      return [after, listLacking(cluster, after, known).filter((one) => !isAmong(one, old))];
    }),
  );
  for (const [before, after] of changes) {
    const old = before === undefined ? [] : listRouteNeeds(before, formerly);
    for (const need of listRouteNeeds(after, known))
      if (!old.some((one) => isDeepStrictEqual(one, need))) await grantOnNetwork(call, need);
  }
}

export async function grantForProfile(call: Call, before: Profile): Promise<void> {
  if (!isGranting(call, call.namespace)) return;
  const users = (await listObjects(call, instances)).filter(({ spec }) =>
    instanceProfiles(spec).includes(before.metadata.name),
  );
  await grantNew(
    call,
    users.map((one) => [one, one]),
    before,
  );
}

/** Grants a copy, or the instance under a new name, what it asks for, except what the original was refused. */
export async function grantLike(call: Call, original: Instance, copy: Instance): Promise<void> {
  const { namespace = call.namespace } = copy.metadata;
  if (!isGranting(call, namespace)) return;
  const [here = [], there = []] = await Promise.all(
    [original.metadata.namespace ?? '', namespace].map((one) =>
      listObjects({ ...call, namespace: one }, profiles),
    ),
  );
  await addGrants(call, (cluster) => {
    const refused = listLacking(cluster, original, here);
    return [[copy, listLacking(cluster, copy, there).filter((one) => !isAmong(one, refused))]];
  });
  for (const need of listRouteNeeds(copy, there))
    await grantOnNetwork(call, need, (network) => isMet({ ...need, key: keyOf(original) }, network));
}

/** Removes the automatic grant of an instance that is gone, so that a later one of that name does not inherit it. */
export async function revokeAutomatic(call: Call, instance: Instance): Promise<void> {
  if (!isGranting(call, instance.metadata.namespace ?? '')) return;
  await changeGrants(call, ({ spec }) =>
    (spec?.hostAccess ?? []).filter((grant) => !isAutomaticFor(grant, keyOf(instance))),
  );
  await revokeOnNetworks(call, keyOf(instance), 'routes');
}

export async function grantOnNetwork(call: Call, need: NetworkNeed, isDue = (_: Network) => true) {
  const network = await findObject(call, networks, need.network);
  if (network !== undefined && isDue(network))
    await changeObject(call, networks, network, (stored) => withAutomaticGrant(stored, need));
}

export async function revokeOnNetworks(call: Call, key: string, field: NetworkNeed['field']): Promise<void> {
  const revoke = (stored: Network): Network => withoutAutomaticGrants(stored, key, field);
  for (const network of (await listIfAllowed(call, networks)) ?? [])
    await changeObject(call, networks, network, revoke).catch(ignoreReasons('Forbidden'));
}

/** Replaces the automatic grants of a network's `raw.dnsmasq`. Networks belong to LXD's default project. */
export async function grantDnsmasq(call: Call, name: string, grants: readonly HostGrant[]): Promise<void> {
  if (!isGranting(call, defaultNamespace)) return;
  const automaticSince = formatTimestamp(call.clock.now());
  await changeGrants(call, ({ spec }) => [
    ...(spec?.hostAccess ?? []).filter((one) => !one.automaticSince || one.networks?.join() !== name),
    ...grants.map((grant) => ({ ...grant, automaticSince })),
  ]);
}

async function addGrants(
  call: Call,
  listWanted: (cluster: Cluster) => readonly (readonly [Instance, readonly Denial[]])[],
): Promise<void> {
  const nowMs = call.clock.now();
  await changeGrants(call, async (cluster) => {
    const wanted = listWanted(cluster).filter(([, denied]) => denied.length > 0);
    let grants = cluster.spec?.hostAccess ?? [];
    if (wanted.length === 0) return grants;
    const present = new Set((await listObjects({ ...call, namespace: '' }, instances)).map(keyOf));
    const isOrphan = ({ automaticSince = '', instances: [key] = [] }: HostGrant): boolean =>
      key !== undefined && !present.has(key) && Date.parse(automaticSince) + orphanMs < nowMs;
    grants = grants.filter((grant) => !isOrphan(grant));
    for (const [instance, denied] of wanted) {
      const key = keyOf(instance);
      const grant: JsonObject = {
        ...grants.find((one) => isAutomaticFor(one, key)),
        instances: [key],
        automaticSince: formatTimestamp(nowMs),
      };
      for (const { field, entry } of denied)
        grant[field] = entry === undefined || [...new Set([grant[field] ?? [], entry].flat())];
      grants = [...grants.filter((one) => !isAutomaticFor(one, key)), grant];
    }
    return grants;
  });
}

async function changeGrants(
  call: Call,
  change: (cluster: Cluster) => HostGrant[] | Promise<HostGrant[]>,
): Promise<void> {
  await changeObject(call, clusters, await getObject(call, clusters, clusterName), async (stored) => {
    const hostAccess = await change(stored);
    return hostAccess.length + (stored.spec?.hostAccess?.length ?? 0) === 0
      ? stored
      : { ...stored, spec: { ...stored.spec, hostAccess } };
  });
}

function listLacking(cluster: Cluster, instance: Instance, known: readonly Profile[]): readonly Denial[] {
  const expanded = expandPresent(instance, (name) => known.find(({ metadata }) => metadata.name === name));
  return listDenied(expanded, findHostAccess(cluster, instance.metadata));
}

function isAmong({ field, entry }: Denial, others: readonly Denial[]): boolean {
  return others.some((other) => other.field === field && other.entry === entry);
}

function isAutomaticFor({ automaticSince, instances: named }: HostGrant, key: string): boolean {
  return automaticSince !== undefined && isDeepStrictEqual(named, [key]);
}
