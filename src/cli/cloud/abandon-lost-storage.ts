import { isTrue } from '../../api/conditions.ts';
import { cephClusters, cephDisks, storagePools } from '../../api/generated/resources.ts';
import { cloudObjectNames, forceRemovalAnnotation } from '../../api/names.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { waitForBaseLevel } from '../cluster/shared/wait-for-base-level.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { PlanFlags } from './apply-setup.ts';
import { waitForCloudObjects } from './follow.ts';
import { findByName, readObjects, readCloudInventory, type CloudInventory } from './survey.ts';

const forced = { metadata: { annotations: { [forceRemovalAnnotation]: 'true' } } };

/** After a restore on new hosts: abandons the former hosts' Ceph cluster and local disks, so that setup asks for new ones. */
export async function abandonLostStorage({ kubeconfig, dryRun, yes }: PlanFlags): Promise<void> {
  if (dryRun === true) throw new UsageError('--anew has no dry run; it asks before it discards anything');
  const survey = await withCluster(kubeconfig, readCloudInventory, 120_000);
  const survivor = findSurvivor(survey);
  if (survivor !== undefined)
    throw new UsageError(
      `--anew requires that the Ceph cluster is lost, but ${survivor}; omit --anew, or remove Ceph manually`,
    );
  if (
    yes !== true &&
    !(await confirm('Discard the Ceph cluster and the local disks of the former hosts?', '--yes'))
  )
    throw new UsageError('nothing was discarded');
  await withCluster(kubeconfig, (connection) => forget(connection, survey));
  await waitForCloudObjects(kubeconfig, ({ ceph, cephDisks: disks }) =>
    ceph === undefined && disks.length === 0 ? [] : [{ message: 'the former Ceph cluster is being removed' }],
  );
}

/** Describes any surviving part of the Ceph cluster, which may be the only way to data that no backup has. */
function findSurvivor({ members, hosts, cephDisks: osds, ceph }: CloudInventory): string | undefined {
  if (isTrue(ceph?.status, 'Ready')) return 'it is running';
  const monitor = members.find(({ status }) => status?.ceph?.monitor !== undefined);
  if (monitor !== undefined) return `${monitor.metadata.name} runs one of its monitors`;
  const uids = new Set(osds.map(({ metadata }) => metadata.uid));
  const holder = hosts.find(({ disks }) => disks.some(({ osd }) => osd !== undefined && uids.has(osd)));
  return holder && `${holder.name} has one of its disks`;
}

/** Force-deletes the lost Ceph cluster and disks. The controller marks its pools, so that the next one recreates them. */
async function forget(
  connection: ClusterConnection,
  { ceph, cephDisks: disks }: CloudInventory,
): Promise<void> {
  const { clusterApi, signal } = connection;
  await waitForBaseLevel(connection);
  const { pools } = await readObjects(connection);
  const local = findByName(pools, cloudObjectNames.localPool);
  const isThere = (member: string): boolean =>
    local?.status?.members?.some(({ name, state }) => name === member && state === 'Created') === true;
  const members = local?.spec.members?.filter(({ name }) => isThere(name));
  if (local !== undefined)
    await clusterApi.mergePatch(storagePools, local.metadata, { spec: { members } }, {}, signal);
  if (ceph !== undefined) await clusterApi.mergePatch(cephClusters, ceph.metadata, forced, {}, signal);
  for (const { metadata } of disks) await clusterApi.delete(cephDisks, metadata, {}, signal);
  if (ceph !== undefined) await clusterApi.delete(cephClusters, ceph.metadata, {}, signal);
}
