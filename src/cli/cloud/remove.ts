import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { forceRemovalAnnotation } from '../../api/names.ts';
import { evaluateQuorum } from '../../api/placement/evacuation.ts';
import { findDiskShortageAfterRemoval } from '../../api/storage/ceph.ts';
import { confirm } from '../shared/ask.ts';
import { waitForCloudObjects, type AwaitedObject } from './follow.ts';
import { readObjects, type CloudObjects } from './survey.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { getMember } from '../cluster/shared/member-access.ts';
import { maxTimeoutMs, type GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { listDrainingDisks } from './disks.ts';
import { confirmForcedRemoval, findDataLostByRemoval, reportRemoved } from '../cluster/remove.ts';
import { suggestCommand } from '../shared/suggest-command.ts';

interface RemoveFlags extends GlobalFlags {
  readonly force?: true;
  readonly yes?: true;
}

/** Sets the Member's `spec.evacuation.remove` and watches. The cluster continues if this program ends. */
export async function removeFromCloud(name: string, flags: RemoveFlags): Promise<void> {
  const { kubeconfig, force = false } = flags;
  await withCluster(kubeconfig, (connection) => requestRemoval(connection, name, flags), maxTimeoutMs);
  await waitForCloudObjects(kubeconfig, async (now, { clusterApi, signal }) =>
    listAwaited(now, await clusterApi.get(members, { name }, signal), flags),
  );
  reportRemoved(name, force, flags);
}

async function requestRemoval(
  connection: ClusterConnection,
  name: string,
  flags: RemoveFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const { force = false, yes = false } = flags;
  const isOnline = isTrue((await getMember(clusterApi, name, signal)).status, 'Online');
  const objects = await readObjects(connection);
  if (objects.members.length === 1) throw new UsageError(`${name} is the only member`);
  if (force && isOnline) throw new UsageError(`${name} is online, so its data can be moved; omit --force`);
  const lack = findDiskShortageAfterRemoval(name, objects.ceph, objects.cephDisks);
  const problem = lack ?? evaluateQuorum(name, objects.members).problem;
  if (problem !== undefined && !force) throw new UsageError(`${name} stays: ${problem}`);
  const losses = isOnline || force ? [] : await findDataLostByRemoval(connection, name);
  if (losses.length > 0)
    throw new UsageError(`${name} still has ${losses.join('; ')}. Start it, or pass --force to lose them`);
  if (force) await confirmForcedRemoval(connection, name, flags);
  else if (
    !yes &&
    !(await confirm(`Move everything on ${name} to the other members, and remove it?`, '--yes'))
  )
    throw new UsageError('nothing was removed');
  const metadata = { annotations: { [forceRemovalAnnotation]: force ? 'true' : null } };
  const spec = { evacuated: true, evacuation: { remove: true, mode: null } };
  await clusterApi.mergePatch(members, { name }, { metadata, spec }, {}, signal);
  if (force && objects.cephDisks.some((disk) => disk.spec.member === name))
    console.error(`Its CephDisks are deleted once Ceph has restored all copies${lack ? `: ${lack}` : ''}`);
}

function listAwaited(
  now: CloudObjects,
  member: Member | undefined,
  flags: RemoveFlags,
): readonly AwaitedObject[] {
  if (member === undefined) return [];
  const { metadata, spec, status } = member;
  const { name } = metadata;
  if (spec.evacuation?.remove !== true) throw new Error(`the removal of ${name} was cancelled`);
  const { reason = '', message = '', observedGeneration } = findCondition(status, 'Ready') ?? {};
  const isCurrent = observedGeneration === metadata.generation && metadata.deletionTimestamp === undefined;
  if (isCurrent && reason.startsWith('Has'))
    throw new UsageError(
      `${name} stays: ${message}. The removal continues once that is fixed; "${suggestCommand(flags, `muster cluster restore ${name}${flags.yes ? ' --yes' : ''}`)}" cancels it`,
    );
  const moving = status?.evacuation?.instances?.map((one) => `${one.name}: ${one.message ?? 'starting'}`);
  return [
    ...(moving ?? []).map((text) => ({ message: text })),
    ...listDrainingDisks(now, (disk) => disk.spec.member === name),
    { message: `${name}: ${message}` },
  ];
}
