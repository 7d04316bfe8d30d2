import { isApiError } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { wantsRunning } from '../../api/defaults.ts';
import { instances, replicators, storageVolumes } from '../../api/generated/resources.ts';
import { failoverTargetAnnotation } from '../../api/link/failover.ts';
import {
  findPromotionProblem,
  readReplicaState,
  replicaClusterAnnotation,
  replicaModeLabel,
  replicatedAtAnnotation,
  type RemoteNamespace,
  type ReplicaMode,
} from '../../api/link/replica.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { describeError } from '../../base/describe-error.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import { deletePartlyFetchedSnapshots } from '../../workflows/delete-partly-fetched-snapshots.ts';
import { linkEndpoint } from '../../runtime/link-connection.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';
import { requireLink } from './replicators.ts';

interface ModeFlags {
  readonly force?: boolean;
}

async function readState({ clusterApi, signal }: ClusterConnection, name: string) {
  const found = await clusterApi.get(namespaces, { name }, signal);
  if (found === undefined) throw new UsageError(`namespace "${name}" does not exist`);
  return readReplicaState(found);
}

async function setMode(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  mode: ReplicaMode | null,
  annotations: object = {},
): Promise<void> {
  const metadata = { labels: { [replicaModeLabel]: mode }, annotations };
  await clusterApi.mergePatch(namespaces, { name }, { metadata }, {}, signal);
}

export async function promoteReplica(
  connection: ClusterConnection,
  name: string,
  { force, heir }: ModeFlags & { readonly heir?: string | false },
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { mode, cluster } = await readState(connection, name);
  if (typeof heir === 'string') await requireLink(connection, heir);
  // Clear any earlier failover target, which may be the cluster that was lost.
  const annotations = { [failoverTargetAnnotation]: typeof heir === 'string' ? heir : null };
  const heirWords =
    typeof heir === 'string'
      ? `Its failover target (heir) is cluster ${heir}.`
      : 'It has no failover target (heir).';
  if (mode === 'leader' && heir !== undefined) {
    await setMode(connection, name, mode, annotations);
    console.error(`Namespace ${name} stays the leader. ${heirWords}`);
    return;
  }
  if (mode === 'leader') throw new UsageError(`namespace "${name}" is already in leader mode`);
  const targets = (await clusterApi.list(replicators, { namespace: name }, signal)).items.map(
    ({ spec }) => spec.cluster,
  );
  const links = new Set([...(cluster === undefined ? [] : [cluster]), ...targets]);
  for (const link of force === true ? [] : links)
    await checkOther(connection, name, {
      link,
      isTarget: targets.includes(link),
      isStandbyHere: mode === 'standby',
    });
  await setMode(connection, name, 'leader', annotations);
  console.error(`Namespace ${name} is the leader. ${heirWords}`);
  if (mode === 'standby') await takeStock(connection, name);
}

async function takeStock(connection: ClusterConnection, namespace: string): Promise<void> {
  const { clusterApi, signal } = connection;
  await deletePartlyFetchedSnapshots(clusterApi, namespace, signal);
  for (const { metadata, spec } of (await clusterApi.list(instances, { namespace }, signal)).items) {
    const at = metadata.annotations?.[replicatedAtAnnotation];
    if (spec.hold !== undefined)
      console.error(`${metadata.name} was not fully replicated, and will not start`);
    else if (at !== undefined) console.error(`${metadata.name} has the data of ${at}`);
  }
}

async function checkOther(
  { clusterApi, endpoint, signal }: ClusterConnection,
  name: string,
  { link, ...roles }: Pick<RemoteNamespace, 'isStandbyHere' | 'isTarget'> & { readonly link: string },
): Promise<void> {
  const other = createClusterApi({ ...linkEndpoint(endpoint, link), fieldValidation: 'Strict' });
  try {
    const state = readReplicaState(await other.get(namespaces, { name }, signal));
    const theirs = await listDisks(other, name, signal);
    const ours = await listDisks(clusterApi, name, signal);
    const problem = findPromotionProblem({ ...state, ...roles, theirs, ours });
    if (problem !== undefined) throw new UsageError(`in cluster ${link} ${problem}, or pass --force`);
  } catch (error) {
    if (!isApiError(error, 'ServiceUnavailable', 'Timeout')) throw error;
    console.error(`warning: ${describeError(error)}`);
    console.error(`warning: if the instances still run in cluster ${link}, they now run twice`);
  } finally {
    await other.close();
  }
}

async function listDisks(
  api: ClusterApi,
  namespace: string,
  signal: AbortSignal,
): Promise<readonly KubernetesObject[]> {
  return [
    ...(await api.list(instances, { namespace }, signal)).items.filter(
      ({ status }) => status?.imageDigest !== undefined,
    ),
    ...(await api.list(storageVolumes, { namespace }, signal)).items.filter(
      ({ status }) => status?.path !== undefined,
    ),
  ];
}

export async function demoteReplica(
  connection: ClusterConnection,
  name: string,
  { force, from }: ModeFlags & { readonly from?: string },
): Promise<void> {
  const { mode, cluster } = await readState(connection, name);
  if (mode === 'standby' && (from ?? cluster) === cluster)
    throw new UsageError(`namespace "${name}" is already in standby mode`);
  if ((from ?? cluster) === undefined && force !== true)
    throw new UsageError(
      `namespace "${name}" has no source cluster for replicas: pass --from LINK, or --force`,
    );
  if (from !== undefined) await requireLink(connection, from);
  await setMode(connection, name, 'standby', { [replicaClusterAnnotation]: from });
  console.error(
    `Namespace ${name} is a standby: its instances are shut down, and start when it is promoted.`,
  );
}

export async function clearReplica(
  connection: ClusterConnection,
  name: string,
  { force }: ModeFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { mode } = await readState(connection, name);
  if (mode === undefined) throw new UsageError(`namespace "${name}" is not in a replica mode`);
  if (mode === 'standby' && force !== true) {
    const { items } = await clusterApi.list(instances, { namespace: name }, signal);
    const starting = items.find(({ spec }) => wantsRunning(spec));
    if (starting !== undefined)
      throw new UsageError(
        `${starting.metadata.name} would start here, even if its original is running; stop or delete the replicas first, or pass --force`,
      );
  }
  await setMode(connection, name, null);
  console.error(`Namespace ${name} is neither leader nor standby; its instances follow their specs.`);
}
