import type { Cluster } from '../../../api/generated/cluster.ts';
import {
  clusterLinks,
  clusters,
  instances,
  members,
  profiles,
  replicators,
} from '../../../api/generated/resources.ts';
import { instanceProfiles } from '../../../api/defaults.ts';
import { clusterName } from '../../../api/names.ts';
import { clusterForm, linkForm, memberForm, replicatorForm } from '../../../lxd/forms/cluster-forms.ts';
import { instanceForm, profileForm } from '../../../lxd/forms/instance-forms.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { editObject } from './edit-object.ts';
import { getProfile } from '../../instance/shared/configured.ts';
import { getInstance } from '../../instance/shared/instance-access.ts';
import { listIfAllowed } from '../../instance/shared/require-existing.ts';
import { getLink } from '../../cluster/link/link-access.ts';
import { getMember } from '../../cluster/shared/member-access.ts';
import { getReplicator } from '../../replicator/replicators.ts';
import { UsageError } from '../../../base/usage-error.ts';

/** Edits a member, or without a name the cluster. */
export async function editMemberOrCluster(
  connection: ClusterConnection,
  member: string | undefined,
): Promise<void> {
  const { clusterApi, signal } = connection;
  if (member !== undefined) {
    await editObject(connection, members, await getMember(clusterApi, member, signal), { form: memberForm });
    return;
  }
  const all = await listIfAllowed(connection, members, '');
  const addresses = all?.flatMap(({ spec }) => [spec.address, ...(spec.clientAddresses ?? [])]);
  await editObject(connection, clusters, await getCluster(connection), {
    form: clusterForm,
    site: { addresses },
  });
}

/** Edits an instance, or without a name the cluster, like `lxc config edit`. */
export async function editInstance(connection: ClusterConnection, name: string | undefined): Promise<void> {
  if (name === undefined) return editMemberOrCluster(connection, undefined);
  await editObject(connection, instances, await getInstance(connection, name), {
    form: instanceForm,
    site: { isInUse: true },
  });
}

export async function editProfile(connection: ClusterConnection, name: string): Promise<void> {
  const profile = await getProfile(connection, name);
  // Read the instances' specs, because the profile's status lags.
  const all = await listIfAllowed(connection, instances, connection.namespace);
  const isInUse = all?.some(({ spec }) => instanceProfiles(spec).includes(name)) ?? true;
  await editObject(connection, profiles, profile, { form: profileForm, site: { isInUse } });
}

export async function editLink(connection: ClusterConnection, name: string): Promise<void> {
  await editObject(connection, clusterLinks, await getLink(connection, name), { form: linkForm });
}

export async function editReplicator(connection: ClusterConnection, name: string): Promise<void> {
  await editObject(connection, replicators, await getReplicator(connection, name), { form: replicatorForm });
}

export async function getCluster({ clusterApi, signal }: ClusterConnection): Promise<Cluster> {
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (cluster !== undefined) return cluster;
  throw new UsageError(`the object Cluster ${clusterName} does not exist`);
}
