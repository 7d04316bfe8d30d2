import { findLackOfPlaces } from '../../../api/storage/ceph.ts';
import { isTrue } from '../../../api/conditions.ts';
import { cephDisks, networks, storagePools } from '../../../api/generated/resources.ts';
import { confirm } from '../../ask.ts';
import { follow } from '../../cloud/follow.ts';
import { findNamed, readObjects } from '../../cloud/survey.ts';
import { cloudNames } from '../../cloud/setup.ts';
import { withCluster, type ClusterConnection } from '../../cluster-connection.ts';
import { getMember } from '../../members/member-access.ts';
import { longestMs, type GlobalFlags } from '../../program/flags.ts';
import { UsageError } from '../../usage-error.ts';
import { listDraining } from './cloud-disks.ts';
import { evacuateMember } from '../cluster/cluster-maintenance.ts';
import { findLosses, removeMember } from '../cluster/cluster-remove.ts';
import { outlastElection } from '../../../runtime/outlast-election.ts';

interface RemoveFlags extends GlobalFlags {
  readonly force?: true;
  readonly yes?: true;
}

/** Instances first, then Ceph's data, then the member. Each step can be repeated. */
export async function removeFromCloud(name: string, flags: RemoveFlags): Promise<void> {
  const { kubeconfig, force = false } = flags;
  const member = await withCluster(kubeconfig, ({ clusterApi, signal }) =>
    getMember(clusterApi, name, signal),
  );
  const objects = await withCluster(kubeconfig, readObjects);
  if (objects.members.length === 1) throw new UsageError(`${name} is the only member`);
  const own = objects.cephDisks.filter(({ spec }) => spec.member === name);
  const lack =
    own.length === 0
      ? undefined
      : findLackOfPlaces(
          objects.ceph,
          objects.cephDisks.filter((disk) => !own.includes(disk)),
        );
  const isOnline = isTrue(member.status, 'Online');
  if (force && isOnline) throw new UsageError(`${name} is online, so its data can be moved; omit --force`);
  if (lack !== undefined && !force) throw new UsageError(`${name} stays: ${lack}`);
  const requireNoLoss = async (): Promise<void> => {
    const losses = await outlastElection(() =>
      withCluster(kubeconfig, (connection) => findLosses(connection, name)),
    );
    const advice = isOnline
      ? 'Move or delete them, and run this again'
      : 'Start it, or pass --force to lose them';
    if (losses.length > 0) throw new UsageError(`${name} still has ${losses.join('; ')}. ${advice}`);
  };
  if (!isOnline && !force) await requireNoLoss();
  if (force) await removeMember(name, flags);
  else if (
    flags.yes !== true &&
    !(await confirm(`Move everything on ${name} to the other members, and remove it?`, '--yes'))
  )
    throw new UsageError('nothing was removed');
  if (isOnline && member.metadata.deletionTimestamp === undefined) {
    await withCluster(kubeconfig, (connection) => evacuateMember(connection, name, { yes: true }), longestMs);
    await requireNoLoss();
  }
  await outlastElection(() =>
    withCluster(kubeconfig, async (connection) => {
      for (const disk of own)
        await connection.clusterApi.delete(cephDisks, disk.metadata, {}, connection.signal);
      await forgetEntries(connection, name);
    }),
  );
  if (force) {
    if (own.length > 0)
      console.error(
        `Its CephDisks are deleted once Ceph has restored all copies${lack === undefined ? '' : `: ${lack}`}`,
      );
    return;
  }
  await follow(kubeconfig, (now) => {
    const inCeph = new Set(now.ceph?.status?.report?.osds?.map(({ uid }) => uid));
    return listDraining(
      now,
      ({ metadata, spec }) => spec.member === name && (isOnline || inCeph.has(metadata.uid ?? '')),
    );
  });
  await outlastElection(() => removeMember(name, flags));
}

/** Another host may get the name, and has other disks and interfaces. */
async function forgetEntries(connection: ClusterConnection, member: string): Promise<void> {
  const { clusterApi, signal } = connection;
  const objects = await readObjects(connection);
  const pool = findNamed(objects.pools, cloudNames.localPool);
  const uplink = findNamed(objects.networks, cloudNames.uplink);
  const without = (entries: readonly { readonly name: string }[] = []) => ({
    spec: { members: entries.filter(({ name }) => name !== member) },
  });
  if (pool !== undefined)
    await clusterApi.mergePatch(storagePools, pool.metadata, without(pool.spec.members), {}, signal);
  if (uplink?.spec.members !== undefined)
    await clusterApi.mergePatch(networks, uplink.metadata, without(uplink.spec.members), {}, signal);
}
