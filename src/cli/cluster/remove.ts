import { isApiError } from '../../api/api-error.ts';
import { isWaitingForHost } from '../../api/cluster/member-state.ts';
import { listImagesOnlyOn, listTrashOnlyOn, listVolumesOnlyOn } from '../../api/cluster/only-on-member.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import {
  cephDisks,
  images,
  instances,
  members,
  storagePools,
  storageVolumes,
  trashItems,
} from '../../api/generated/resources.ts';
import { healableCondition } from '../../api/healing/run-lease.ts';
import { forceRemovalAnnotation } from '../../api/names.ts';
import { keyOf } from '../../api/resource.ts';
import { pollUntil } from '../../runtime/watch-until.ts';
import { confirm } from '../shared/ask.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { getMember } from './shared/member-access.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { compromisedConsequence, removeCompromised } from './remove-compromised.ts';
import { suggestCommand } from '../shared/suggest-command.ts';

interface RemoveFlags extends GlobalFlags {
  readonly force?: boolean;
  readonly compromised?: boolean;
  readonly yes?: boolean;
}

const timeoutMs = 60_000;
const lookEveryMs = 300;

/** Refuses if data would be lost, and lists it. With `--force`, lists it and asks for confirmation. */
export async function removeMember(name: string, flags: RemoveFlags): Promise<void> {
  const force = flags.compromised === true || flags.force === true;
  await withCluster(flags.kubeconfig, async (connection) => {
    const { clusterApi, signal } = connection;
    const member = await getMember(clusterApi, name, signal);
    if (force) await confirmForcedRemoval(connection, name, flags);
    const losses = force ? [] : await findAllLosses(connection, name);
    if (losses.length > 0) {
      throw new UsageError(
        `member "${name}" still has ${losses.join('; ')}. Move or delete them first, or pass --force to lose them`,
      );
    }
    if (flags.compromised === true) {
      await removeCompromised(connection, name, flags);
      return;
    }
    if (force) {
      const patch = { metadata: { annotations: { [forceRemovalAnnotation]: 'true' } } };
      await clusterApi.mergePatch(members, { name }, patch, {}, signal);
    }
    await clusterApi.delete(members, { name }, {}, signal);
    await waitUntilGone(flags, name);
    // A member that was only declared has no host to clean up, and has never had the CA's key.
    if (isWaitingForHost(member) && member.status?.version === undefined)
      console.error(`Member ${name} removed`);
    else reportRemoved(name, force, flags);
  });
}

export async function confirmForcedRemoval(
  connection: ClusterConnection,
  name: string,
  flags: RemoveFlags,
): Promise<void> {
  const lost = (await findAllLosses(connection, name)).join('; ') || 'no data';
  console.error(
    `Forced removal of ${name}: this loses ${lost}. The host keeps its files until you run "musterd reset --yes" there, with its --data-dir if it has one.`,
  );
  if (flags.compromised === true) console.error(compromisedConsequence);
  if (flags.yes !== true && !(await confirm(`Remove ${name} by force?`, '--yes')))
    throw new UsageError('nothing was removed');
}

export function reportRemoved(name: string, isForced: boolean, flags: RemoveFlags): void {
  // An earlier rotation of the same day has not replaced the key that this member had last.
  const rotate = `muster cluster rotate-authority --now --again${flags.yes === true ? ' --yes' : ''}`;
  console.error(`Member ${name} removed`);
  if (!isForced) console.error('Its host cleans up automatically, and can join again with a new token.');
  console.error(
    "Like every member, it had the cluster's CA key. If its disk or a copy may be in other hands, " +
      `rotate the key: "${suggestCommand(flags, rotate)}"`,
  );
}

async function findAllLosses(connection: ClusterConnection, name: string): Promise<string[]> {
  return [...(await findDataLostByRemoval(connection, name)), ...(await findCephDisks(connection, name))];
}

export async function findDataLostByRemoval(connection: ClusterConnection, name: string): Promise<string[]> {
  const { clusterApi, signal } = connection;
  const placed = await clusterApi.list(instances, { fieldSelector: `status.member=${name}` }, signal);
  const stored = await clusterApi.list(images, {}, signal);
  const volumes = await clusterApi.list(storageVolumes, {}, signal);
  const pools = await clusterApi.list(storagePools, {}, signal);
  const trash = await clusterApi.list(trashItems, {}, signal);
  const healable = placed.items.filter(({ status }) => isTrue(status, healableCondition)).map(keyOf);
  const advice = ` (if its host is off, "${suggestCommand(connection, `muster cluster fenced ${name}`)}" saves ${healable.join(', ')})`;
  return [
    ...describe('the instances', placed.items.map(keyOf), healable.length > 0 ? advice : ''),
    ...describe('the volumes', listVolumesOnlyOn(name, volumes.items, pools.items)),
    ...describe('the only copies of the images', listImagesOnlyOn(name, stored.items)),
    ...describe(
      'the trash items',
      listTrashOnlyOn(name, trash.items),
      ' (purge them, or wait until they expire)',
    ),
  ];
}

async function findCephDisks(connection: ClusterConnection, name: string): Promise<string[]> {
  const { clusterApi, signal } = connection;
  const { items } = await clusterApi.list(cephDisks, {}, signal).catch((error: unknown) => {
    // A cluster of an earlier release does not serve this kind.
    if (isApiError(error, 'NotFound')) return { items: [] };
    throw error;
  });
  const own = items.filter(
    ({ metadata, spec }) => spec.member === name && metadata.deletionTimestamp === undefined,
  );
  return describe(
    "its copies of Ceph's data on",
    own.map(keyOf),
    ` ("${suggestCommand(connection, `muster cloud remove ${name}`)}" migrates them)`,
  );
}

function describe(what: string, names: readonly string[], advice = ''): string[] {
  return names.length === 0 ? [] : [`${what} ${names.join(', ')}${advice}`];
}

/** Reconnects for each poll, because the member that was contacted first may be the one that is leaving. */
async function waitUntilGone({ kubeconfig }: GlobalFlags, name: string): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  const told = new Set<string>();
  await pollUntil({}, lookEveryMs, async () => {
    const member = await withCluster(kubeconfig, ({ clusterApi, signal }) =>
      clusterApi.get(members, { name }, signal),
    ).catch((error: unknown) => {
      // A leader that leaves hands over first, and no member can answer until the next one is elected.
      if (isApiError(error, 'ServiceUnavailable')) return 'unknown' as const;
      throw error;
    });
    if (member === undefined) return true;
    const message = member === 'unknown' ? undefined : findCondition(member.status, 'Removed')?.message;
    if (message !== undefined && !told.has(message)) console.error(`Waiting: ${message}`);
    if (message !== undefined) told.add(message);
    if (performance.now() > endMs) {
      throw new Error(
        `member ${name} was not removed after ${timeoutMs / 1_000} s; "${suggestCommand({ kubeconfig }, `kubectl describe member ${name}`)}" shows why`,
      );
    }
    return undefined;
  });
}
