import { isDeepStrictEqual } from 'node:util';
import { namespaces } from '../../api/builtin.ts';
import { clusterGroups, clusters, members, storagePools, networks } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName, defaultClusterGroup, defaultNamespace } from '../../api/names.ts';
import { changeCluster } from '../cluster/shared/change-cluster.ts';
import { UsageError } from '../../base/usage-error.ts';
import { sourceLabel } from './marks.ts';
import { formatSourceName } from './names.ts';
import type { Adoption } from './open-adoption.ts';
import type { PlannedAdoptionObject, PlannedInstance } from './plan.ts';

/** An existing object of these kinds is used as it is: no instance's configuration depends on its settings. */
const usedAsFound = [namespaces.kind, storagePools.kind, clusterGroups.kind];

/** Creates the missing objects. Existing ones are not changed, because a user may have fixed them since. */
export async function createMissingSharedObjects(
  adoption: Adoption,
  planned: Iterable<PlannedAdoptionObject>,
): Promise<void> {
  const { asked, clusterApi, inventory, signal } = adoption;
  for (const one of planned) {
    const { resource, object } = one;
    const what = `${resource.kind} ${object.metadata.name}`;
    const stored = await clusterApi.get(resource, object.metadata, signal);
    if (stored === undefined) {
      await clusterApi.create(resource, object, signal).catch((cause: unknown) => {
        throw new Error(`creating ${what} from ${formatSourceName(one.old)}`, { cause });
      });
      console.error(`made ${what}`);
      continue;
    }
    const isEarlier = stored.metadata.labels?.[sourceLabel] === inventory.server.id;
    const isMeant = isEarlier || usedAsFound.includes(resource.kind) || asked.has(formatSourceName(one.old));
    if (!isMeant && !isDeepStrictEqual(specOf(stored), specOf(object))) throw nameTakenError(one);
    if (!isEarlier && object.metadata.name !== defaultNamespace) console.error(`using the existing ${what}`);
  }
}

export function nameTakenError({ old, object, resource }: PlannedAdoptionObject): UsageError {
  return new UsageError(
    `the cluster has another ${resource.kind} ${object.metadata.name}; choose a name with --map ${formatSourceName(old)}=NAME`,
  );
}

function specOf(object: KubernetesObject): unknown {
  return JSON.parse(JSON.stringify('spec' in object ? object.spec : {}));
}

/** Proxy settings that the Cluster already has are kept. */
export async function adoptProxy(adoption: Adoption): Promise<void> {
  const { clusterApi, inventory, signal } = adoption;
  if (inventory.proxy === undefined) return;
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (Object.keys(cluster?.spec?.proxy ?? {}).length > 0) {
    console.error('keeping the existing spec.proxy of the Cluster');
    return;
  }
  await changeCluster(adoption, {}, inventory.proxy);
  console.error(`set spec.proxy of the Cluster: ${JSON.stringify(inventory.proxy.proxy)}`);
}

/**
 * Lets the instance's namespace use the source's bridges that the instance needs. Such a bridge is open only to adopted
 * namespaces, and a project may be newer than the bridge's Network.
 */
export async function grantBridgesToNamespace(
  { clusterApi, plan, signal }: Adoption,
  { needs, object }: PlannedInstance,
): Promise<void> {
  const { namespace = defaultNamespace } = object.metadata;
  for (const { borrowed } of plan.bridges.filter((bridge) => needs.includes(bridge.borrowed))) {
    const { name } = borrowed.object.metadata;
    const admitted = (await clusterApi.get(networks, { name }, signal))?.spec.namespaces;
    if (admitted?.includes(namespace) === false)
      await clusterApi.mergePatch(
        networks,
        { name },
        { spec: { namespaces: [...admitted, namespace] } },
        {},
        signal,
      );
  }
}

/** Adds this host's member to the groups of the source's member. */
export async function joinGroups({ clusterApi, here, inventory, plan, signal }: Adoption): Promise<void> {
  const own = inventory.groups.filter((group) => group.members?.includes(inventory.server.name) === true);
  const names = plan.shared
    .filter(({ old }) => old.kind === 'group' && own.some(({ name }) => name === old.name))
    .map(({ object }) => object.metadata.name);
  const member = here && (await clusterApi.get(members, { name: here.member }, signal));
  const { groups = [defaultClusterGroup] } = member?.spec ?? {};
  if (member === undefined || names.every((name) => groups.includes(name))) return;
  await clusterApi.mergePatch(
    members,
    member.metadata,
    { spec: { groups: [...new Set([...groups, ...names])] } },
    {},
    signal,
  );
}
