import { buildDiskWipeQuery } from '../../api/cluster/host-resources.ts';
import { findCondition } from '../../api/conditions.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import { cephDisks } from '../../api/generated/resources.ts';
import { forceRemovalAnnotation } from '../../api/names.ts';
import { findCephDiskShortage } from '../../api/storage/ceph.ts';
import { formatTable } from '../../base/format-table.ts';
import { confirm } from '../shared/ask.ts';
import { applySetup, type PlanFlags } from './apply-setup.ts';
import { waitForCloudObjects, listUnready, type AwaitedObject } from './follow.ts';
import {
  requestMemberResources,
  describeDisks,
  diskColumns,
  findDisk,
  readObjects,
  readCloudInventory,
  type CloudObjects,
} from './survey.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { getMember } from '../cluster/shared/member-access.ts';
import type { GlobalFlags, WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

interface RemoveFlags extends GlobalFlags, WaitFlags {
  readonly force?: true;
  readonly yes?: true;
}

export async function listDisks(connection: ClusterConnection): Promise<void> {
  const { hosts, cephDisks: osds } = await readCloudInventory(connection);
  console.log(formatTable(diskColumns, hosts.flatMap(describeDisks)));
  const rows = osds.map(({ metadata, spec, status }) => {
    const ready = findCondition(status, 'Ready');
    return [
      metadata.name,
      spec.member,
      spec.path,
      String(status?.osd ?? '-'),
      ready?.status === 'True' ? 'up' : (ready?.message ?? ''),
    ];
  });
  if (rows.length > 0) console.log(`\n${formatTable(['CEPH DISK', 'MEMBER', 'PATH', 'OSD', 'STATE'], rows)}`);
}

export async function addDisk(
  member: string,
  path: string,
  flags: PlanFlags & WaitFlags & { readonly wipe?: true },
): Promise<void> {
  const survey = await withCluster(flags.kubeconfig, readCloudInventory);
  if (survey.ceph === undefined)
    throw new UsageError('this cluster has no Ceph yet; "muster cloud init" sets it up');
  const desired = { ceph: { disks: [{ member, path, wipe: flags.wipe === true }] } };
  if (!(await applySetup(desired, { ...survey, freeProfile: undefined }, flags)) || flags.wait === false)
    return;
  const known = new Set(survey.cephDisks.map(({ metadata }) => metadata.uid));
  await waitForCloudObjects(flags.kubeconfig, (objects) =>
    listUnready(objects.cephDisks.filter(({ metadata }) => !known.has(metadata.uid))),
  );
  console.error(`${path} of ${member} added to Ceph, which rebalances automatically`);
}

export async function removeDisk(member: string, path: string, flags: RemoveFlags): Promise<void> {
  const disk = await withCluster(flags.kubeconfig, (connection) => findCephDisk(connection, member, path));
  const objects = await withCluster(flags.kubeconfig, readObjects);
  const lack = findCephDiskShortage(
    objects.ceph,
    objects.cephDisks.filter(({ metadata }) => metadata.uid !== disk.metadata.uid),
  );
  if (flags.force !== true && lack !== undefined && disk.status?.osd !== undefined)
    throw new UsageError(`${path} of ${member} cannot be removed: ${lack}`);
  const consequence =
    flags.force === true
      ? 'immediately, and LOSE data that has no other copy'
      : 'once its data is on other disks';
  if (
    flags.yes !== true &&
    !(await confirm(`Remove ${path} of ${member} from Ceph ${consequence}?`, '--yes'))
  )
    throw new UsageError('nothing was removed');
  await withCluster(flags.kubeconfig, async ({ clusterApi, signal }) => {
    const patch = { metadata: { annotations: { [forceRemovalAnnotation]: 'true' } } };
    if (flags.force === true) await clusterApi.mergePatch(cephDisks, disk.metadata, patch, {}, signal);
    await clusterApi.delete(cephDisks, disk.metadata, {}, signal);
  });
  if (flags.wait === false) return;
  await waitForCloudObjects(flags.kubeconfig, (now) =>
    listDrainingDisks(now, ({ metadata }) => metadata.uid === disk.metadata.uid),
  );
  console.error(`${path} of ${member} removed from Ceph`);
}

/** Adds Ceph's count of misplaced objects to the messages, so that they keep changing while data moves. */
export function listDrainingDisks(
  { ceph, cephDisks: all }: CloudObjects,
  isMeant: (disk: CephDisk) => boolean,
): readonly AwaitedObject[] {
  const awaited = listUnready(all.filter(isMeant));
  const { misplaced = 0 } = ceph?.status?.report ?? {};
  return misplaced === 0
    ? awaited
    : awaited.map(({ message }) => ({ message: `${message}; ${misplaced} objects left to move` }));
}

export async function wipeDisk(
  member: string,
  path: string,
  flags: GlobalFlags & { readonly yes?: true },
): Promise<void> {
  const {
    hosts: [host],
  } = await withCluster(flags.kubeconfig, (connection) => readCloudInventory(connection, member));
  const disk = host && findDisk(host, path);
  if (disk === undefined)
    throw new UsageError(
      `member ${member} is not online or has no disk ${path}; "muster cloud disk list" lists the disks`,
    );
  const question = `Destroy the ${disk.content ?? 'rest'} on ${path} of ${member} (${humanizeBytes(disk.sizeBytes)})?`;
  if (flags.yes !== true && !(await confirm(question, '--yes'))) throw new UsageError('nothing was wiped');
  await withCluster(flags.kubeconfig, (connection) =>
    requestMemberResources(connection, member, buildDiskWipeQuery(disk)),
  );
  console.error(`${path} of ${member} wiped`);
}

/** Accepts the object's name, its path, or its OSD number, which may be the only identity of a dead disk. */
async function findCephDisk(connection: ClusterConnection, member: string, word: string): Promise<CephDisk> {
  const { clusterApi, signal } = connection;
  const own = (await clusterApi.list(cephDisks, {}, signal)).items.filter(
    ({ spec }) => spec.member === member,
  );
  if (own.length === 0) await getMember(clusterApi, member, signal);
  const found = own.filter(({ metadata, spec, status }) =>
    [metadata.name, spec.path, `osd.${String(status?.osd)}`].includes(word),
  );
  if (found[0] !== undefined && found.length === 1) return found[0];
  const known = own.map(({ metadata, spec }) => `${metadata.name} (${spec.path})`).join(', ') || 'none';
  throw new UsageError(`"${word}" does not match exactly one Ceph disk of ${member}; it has ${known}`);
}
