// With `spec.lxdAPI.grantIn` of the Cluster, the host access that an administrator's request adds to an instance is granted
// automatically. Access that the instance requested before stays ungranted, because a tenant may have written that request.
import { isDeepStrictEqual } from 'node:util';
import { ignoreReasons } from '../../api/api-error.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { clusters, instances, networks, profiles } from '../../api/generated/resources.ts';
import { unacceptedSettingsAnnotation } from '../../api/instance/awaited-grant.ts';
import {
  type HostAccessDenial,
  type HostGrant,
  describeDeniedHostAccess,
} from '../../api/instance/host-access.ts';
import { clusterName, defaultNamespace, mastersGroup } from '../../api/names.ts';
import {
  hasRequiredGrant,
  listRequiredRouteGrants,
  withAutomaticGrant,
  withoutAutomaticGrants,
  type RequiredNetworkGrant,
} from '../../api/network/automatic-grants.ts';
import { keyOf } from '../../api/resource.ts';
import type { Call } from '../call.ts';
import { changeObject, findObject, getObject, listIfAllowed, listObjects } from '../objects.ts';
import { isSharing } from '../../api/sharing.ts';
import { namespaces } from '../../api/builtin.ts';
import {
  isDenialInList,
  isAutomaticGrantFor,
  withoutGrantEntries,
  listUngrantedHostAccess,
  withGrantEntries,
} from '../../api/instance/automatic-grants.ts';
import { LxdError } from '../reply.ts';

type Change = readonly [before: Instance | undefined, after: Instance];

/** A grant is kept this long after its instance was last seen, because a list may lag behind a creation. */
const orphanMs = 3_600_000;

/** Whether this request gets host access granted automatically. The API still authorizes each write of a grant. */
export function autoGrantsHostAccess({ caller, server }: Call, namespace: string): boolean {
  return (
    caller.groups.includes(mastersGroup) &&
    server.listGrantingNamespaces().some((one) => [namespace, '*'].includes(one))
  );
}

/** Call this before writing a change, so that no member sees the change without its grant. `profile` is the changed one. */
export async function grantNewHostAccess(
  call: Call,
  changes: readonly Change[],
  profile?: readonly [Profile, Profile],
): Promise<void> {
  if (!autoGrantsHostAccess(call, call.namespace)) return;
  const stored = await listTrustedProfiles(call);
  const [formerly = stored, known = stored] = profile?.map((one) => [one, ...stored]) ?? [];
  // A tenant's profile may override a request, and must not be able to take that back once it is granted.
  const real = [...(profile?.slice(1) ?? []), ...(await listObjects(call, profiles)), ...stored];
  await addGrants(call, (cluster) =>
    changes.map(([before, after]) => {
      const old = before === undefined ? [] : listUngrantedHostAccess(cluster, before, formerly);
      const needed = listUngrantedHostAccess(cluster, after, real);
      return [
        after,
        listUngrantedHostAccess(cluster, after, known).filter(
          (one) => isDenialInList(one, needed) && !isDenialInList(one, old),
        ),
      ];
    }),
  );
  for (const [before, after] of changes) {
    const old = before === undefined ? [] : listRequiredRouteGrants(before, formerly);
    for (const need of listRequiredRouteGrants(after, known))
      if (!old.some((one) => isDeepStrictEqual(one, need))) await grantRoute(call, after, need);
  }
}

/** Returns the profiles whose requests an administrator has written. In a project that shares profiles, those are the originals. */
async function listTrustedProfiles(call: Call, known: readonly Profile[] = []): Promise<readonly Profile[]> {
  const isShared = isSharing(await findObject(call, namespaces, call.namespace), 'profiles');
  const all = await listObjects(isShared ? { ...call, namespace: defaultNamespace } : call, profiles);
  return all.filter(
    ({ metadata, spec }) =>
      metadata.annotations?.[unacceptedSettingsAnnotation] === undefined ||
      known.some((one) => one.metadata.name === metadata.name && isDeepStrictEqual(one.spec, spec)),
  );
}

/** The target of a copy takes the settings for an administrator's own request, and may grant them. */
export async function requireHostAccessGranted(call: Call, instance: Instance): Promise<void> {
  if (!call.caller.groups.includes(mastersGroup)) return;
  const denied = listUngrantedHostAccess(
    await getObject(call, clusters, clusterName),
    instance,
    await listObjects(call, profiles),
  );
  if (denied.length > 0) throw new LxdError(403, describeDeniedHostAccess(denied, instance.metadata));
}

/** Also grants to the instances of the projects that share the profile. */
export async function grantForProfile(call: Call, before: Profile, after: Profile): Promise<void> {
  if (!autoGrantsHostAccess(call, call.namespace)) return;
  const sharing = call.namespace === defaultNamespace ? await listObjects(call, namespaces) : [];
  const names = sharing.filter((one) => isSharing(one, 'profiles')).map(({ metadata }) => metadata.name);
  for (const inside of [call.namespace, ...names].map((namespace) => ({ ...call, namespace }))) {
    const users = (await listObjects(inside, instances)).filter(({ spec }) =>
      instanceProfiles(spec).includes(before.metadata.name),
    );
    if (users.length > 0)
      await grantNewHostAccess(
        inside,
        users.map((one) => [one, one]),
        [before, after],
      );
  }
}

/** Grants a copy or a renamed instance the host access that it requests, except what the original was refused. */
export async function grantHostAccessToCopy(call: Call, original: Instance, copy: Instance): Promise<void> {
  const { namespace = call.namespace } = copy.metadata;
  if (!autoGrantsHostAccess(call, namespace)) return;
  // What the original was refused comes from the profiles that it really has, including a tenant's.
  const here = await listObjects({ ...call, namespace: original.metadata.namespace ?? '' }, profiles);
  const used = here.filter(({ metadata }) => instanceProfiles(original.spec).includes(metadata.name));
  const there = await listTrustedProfiles({ ...call, namespace }, used);
  await addGrants(call, (cluster) => {
    const refused = listUngrantedHostAccess(cluster, original, here);
    return [
      [copy, listUngrantedHostAccess(cluster, copy, there).filter((one) => !isDenialInList(one, refused))],
    ];
  });
  for (const need of listRequiredRouteGrants(copy, there))
    await grantRoute(call, copy, need, (network) =>
      hasRequiredGrant({ ...need, key: keyOf(original), uid: original.metadata.uid }, network),
    );
}

/** Removes the automatic grant of an instance that is gone, so that a later one of that name does not inherit it. */
export async function revokeAutomaticGrant(call: Call, instance: Instance): Promise<void> {
  if (!autoGrantsHostAccess(call, instance.metadata.namespace ?? '')) return;
  await changeGrants(call, ({ spec }) =>
    (spec?.hostAccess ?? []).filter((grant) => !isAutomaticGrantFor(grant, keyOf(instance))),
  );
  await revokeOnNetworks(call, keyOf(instance), 'routes');
}

export async function grantOnNetwork(call: Call, need: RequiredNetworkGrant, isDue = (_: Network) => true) {
  const network = await findObject(call, networks, need.network);
  if (network !== undefined && isDue(network))
    await changeObject(call, networks, network, (stored) => withAutomaticGrant(stored, need));
}

async function grantRoute(
  call: Call,
  owner: Instance,
  need: RequiredNetworkGrant,
  isDue?: (network: Network) => boolean,
): Promise<void> {
  await grantOnNetwork(call, need, isDue);
  call.onFailure(async (lasting) => {
    const [instance, known] = await readUser(lasting, owner);
    if (instance && listRequiredRouteGrants(instance, known).some((one) => isDeepStrictEqual(one, need)))
      return;
    await changeObject(lasting, networks, await getObject(lasting, networks, need.network), (stored) =>
      withoutAutomaticGrants(stored, need.key, need.field, need.subnet),
    );
  });
}

/** Rereads the instance and its project's profiles. The instance is undefined if it is being deleted or was recreated. */
async function readUser(
  call: Call,
  { metadata }: Instance,
): Promise<readonly [Instance | undefined, readonly Profile[]]> {
  const inside = { ...call, namespace: metadata.namespace ?? '' };
  const found = await findObject(inside, instances, metadata.name);
  const isSame = found?.metadata.uid === metadata.uid && found?.metadata.deletionTimestamp === undefined;
  return [isSame ? found : undefined, await listObjects(inside, profiles)];
}

/** Revokes the grants that a failed request added, except those that the stored instance still needs. */
async function withdraw(call: Call, owner: Instance, granted: readonly HostAccessDenial[]): Promise<void> {
  const key = keyOf(owner);
  const [instance, known] = await readUser(call, owner);
  await changeGrants(call, (cluster) => {
    const needed = instance === undefined ? [] : listUngrantedHostAccess(undefined, instance, known);
    const unused = granted.filter((one) => !isDenialInList(one, needed));
    return (cluster.spec?.hostAccess ?? []).flatMap((grant) =>
      isAutomaticGrantFor(grant, key) ? (withoutGrantEntries(grant, unused) ?? []) : grant,
    );
  });
}

export async function revokeOnNetworks(
  call: Call,
  key: string,
  field: RequiredNetworkGrant['field'],
): Promise<void> {
  const revoke = (stored: Network): Network => withoutAutomaticGrants(stored, key, field);
  for (const network of (await listIfAllowed(call, networks)) ?? [])
    await changeObject(call, networks, network, revoke).catch(ignoreReasons('Forbidden'));
}

/** Replaces the automatic grants of a network's `raw.dnsmasq`. Networks belong to LXD's default project. */
export async function grantDnsmasq(call: Call, name: string, grants: readonly HostGrant[]): Promise<void> {
  if (!autoGrantsHostAccess(call, defaultNamespace)) return;
  const automaticSince = formatTimestamp(call.clock.now());
  await changeGrants(call, ({ spec }) => [
    ...(spec?.hostAccess ?? []).filter((one) => !one.automaticSince || one.networks?.join() !== name),
    ...grants.map((grant) => ({ ...grant, automaticSince })),
  ]);
}

async function addGrants(
  call: Call,
  listWanted: (cluster: Cluster) => readonly (readonly [Instance, readonly HostAccessDenial[]])[],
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
      call.onFailure((lasting) => withdraw(lasting, instance, denied));
      grants = withGrantEntries(grants, instance, denied, nowMs);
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
