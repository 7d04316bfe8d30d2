import { ignoreReasons, isApiError } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { clusters, members, storagePools } from '../../api/generated/resources.ts';
import { musterApiVersion, type KubernetesObject } from '../../api/meta.ts';
import { clusterName, defaultNamespace, systemNamespace } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { defaultRetentionHours } from '../../api/storage/trash.ts';
import type { Logger } from '../../base/logger.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { changeConfig, requireConfig } from '../files/config.ts';
import type { DataDir } from '../files/data-dir.ts';
import { ensureMember } from '../joining/accept-join.ts';

// Many tools use the uid of kube-system as the cluster's identity.
const namespaceNames = [defaultNamespace, systemNamespace, 'kube-system'];

/** Creates the objects that every cluster needs. Existing objects are not changed. */
export async function createEssentialObjects(
  clusterApi: Pick<ClusterApi, 'create' | 'get' | 'list'>,
  peers: Pick<PeerDirectory, 'list'>,
  signal: AbortSignal,
): Promise<void> {
  for (const name of namespaceNames) {
    await ensure(clusterApi, namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, signal);
  }
  const cluster = {
    apiVersion: musterApiVersion,
    kind: 'Cluster',
    metadata: { name: clusterName },
    spec: { trash: { retentionHours: defaultRetentionHours } },
  };
  await ensure(clusterApi, clusters, cluster, signal);
  await createMissingMembers(clusterApi, peers, signal);
}

/** An interrupted join can leave a peer without a Member, and such a peer could not be removed. */
async function createMissingMembers(
  clusterApi: Pick<ClusterApi, 'create' | 'get' | 'list'>,
  peers: Pick<PeerDirectory, 'list'>,
  signal: AbortSignal,
): Promise<void> {
  const { items } = await clusterApi.list(members, {}, signal);
  const known = new Set(items.map(({ metadata }) => metadata.name));
  // List the peers after the Members. Removal deletes the peer before its Member, so a removed Member is not recreated.
  const missing = peers.list().filter(({ name }) => !known.has(name));
  for (const peer of missing) await ensureMember(clusterApi, peer, signal);
}

/** Creates the pool "local" from the options of `musterd init`. The default manifests are applied later and keep it. */
export async function createPoolFromInitOptions(
  clusterApi: Pick<ClusterApi, 'create' | 'get'>,
  { dataDir, logger }: { readonly dataDir: DataDir; readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  const { name, poolSource: source, poolSpec } = await requireConfig(dataDir);
  if (source === undefined && poolSpec === undefined) return;
  const { apiVersion, kind } = storagePools;
  const driver = poolSpec?.driver ?? 'dir';
  const spec = {
    // Set a description, because the one in the default manifest would call the pool a directory.
    ...(driver !== 'dir' && { description: `A pool of the driver ${driver}` }),
    ...poolSpec,
    driver,
    ...(source !== undefined && { members: [{ name, source }] }),
  };
  try {
    await ensure(clusterApi, storagePools, { apiVersion, kind, metadata: { name: 'local' }, spec }, signal);
  } catch (error) {
    // Do not rethrow a validation error: it would recur at every start, and no member could ever lead.
    if (!isApiError(error, 'Invalid') && !isApiError(error, 'BadRequest')) throw error;
    logger.error(
      { problem: error.message },
      'the pool "local" cannot be created as specified; using a directory instead',
    );
  }
  await changeConfig(dataDir, ({ poolSource: _made, poolSpec: _too, ...settled }) => settled);
}

/** Creates an object unless one with its name exists. */
async function ensure<T extends KubernetesObject>(
  clusterApi: Pick<ClusterApi, 'create' | 'get'>,
  resource: Resource<T>,
  object: T,
  signal: AbortSignal,
): Promise<void> {
  if ((await clusterApi.get(resource, { name: object.metadata.name }, signal)) !== undefined) return;
  await clusterApi.create(resource, object, signal).catch(ignoreReasons('AlreadyExists'));
}
