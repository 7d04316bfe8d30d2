import { ignoreReasons } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances, members, trashItems } from '../api/generated/resources.ts';
import type { TrashItem } from '../api/generated/trash-item.ts';
import { isMemberOffline } from '../api/healing/is-member-offline.ts';
import { straysOf, type Stray } from '../api/healing/strays.ts';
import { discardStraysAnnotation, restoreAnnotation } from '../api/names.ts';
import { formatKey, type ObjectName } from '../api/resource.ts';
import { wasTrashedBySameHealing } from '../api/storage/trash-companions.ts';
import { formatTable } from '../base/format-table.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';
import { pollUntil, watchUntil } from '../runtime/watch-until.ts';
import { confirm } from './shared/ask.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { getMember } from './cluster/shared/member-access.ts';
import type { GlobalFlags } from './program/flags.ts';
import { UsageError } from '../base/usage-error.ts';
import { restoreTrash } from './trash.ts';

const titles = ['ID', 'NAMESPACE', 'NAME', 'MEMBER', 'STATE', 'REASON'];
const adoptAgainMs = 30;

export async function listStrays(connection: ClusterConnection): Promise<void> {
  const rows = (await readStrays(connection)).map(({ id, namespace, name, member, state, reason }) => [
    ...[id, namespace, name, member, state, reason],
  ]);
  console.log(formatTable(titles, rows));
}

/** Recreates each object as it was, so that its host sees no change and a running instance keeps running. */
export async function adoptStrays(
  connection: ClusterConnection,
  wanted: readonly string[],
  { all = false, member }: { readonly all?: boolean; readonly member?: string },
): Promise<void> {
  if (all === wanted.length > 0) throw new UsageError('name the strays to adopt, or pass --all');
  const found = await readStrays(connection, member);
  const chosen = all
    ? found.filter(({ reason, manifest }) => reason !== 'PlacedElsewhere' && manifest !== undefined)
    : wanted.map((text) => findStray(found, text));
  const refusals: string[] = [];
  for (const stray of chosen) {
    try {
      await adopt(connection, stray, !all);
    } catch (error) {
      // A stray whose name is taken must not block the others.
      if (!(error instanceof UsageError)) throw error;
      refusals.push(error.message);
    }
  }
  if (refusals.length > 0) throw new UsageError(refusals.join('\n'));
  if (all && chosen.length === 0) console.error('There is nothing to adopt');
}

async function adopt(connection: ClusterConnection, stray: FoundStray, overwrite: boolean): Promise<void> {
  const { clusterApi, signal } = connection;
  const { manifest, member, namespace, name, reason } = stray;
  const what = `${namespace}/${name}`;
  const item = stray.inTrash === true ? await findItemToRestore(connection, stray) : undefined;
  if (item !== undefined)
    return restoreTrash({ ...connection, namespace }, item.metadata.name, { overwrite });
  if (isVolume(stray))
    throw new UsageError(
      `${what} is a volume, which can be adopted only from the trash: it is ${stray.id} in its pool on ${member}`,
    );
  if (reason === 'PlacedElsewhere') {
    throw new UsageError(
      `${what} already exists on another member. From feature level 6 on, its stray on ${member} goes to the trash once it has stopped, and can be adopted then`,
    );
  }
  if (manifest === undefined) {
    throw new UsageError(
      `${member} has not reported the spec of ${what}: look for its record in records/instances/${stray.id}.json on that host`,
    );
  }
  const lost = JSON.parse(manifest) as Instance; // the host saved the Instance as the API returned it
  const annotations = { ...lost.metadata.annotations, [restoreAnnotation]: 'true' };
  // Use the name that was listed and chosen, whatever its host has written into the manifest.
  const metadata = { ...lost.metadata, namespace, name, annotations };
  // The member may have been renamed since.
  const status = { ...lost.status, member };
  // Retries, because continuously applied manifests may recreate an instance of this name at any time.
  await pollUntil(connection, adoptAgainMs, async () => {
    const created = await clusterApi
      .create(instances, { ...lost, metadata, status }, signal)
      .catch(ignoreReasons('AlreadyExists'));
    if (created === undefined) await makeWay(connection, { namespace, name });
    return created;
  });
  console.error(`Instance ${what} adopted on ${member}`);
}

/** Returns the stray's item, unless recreating its object is enough: that brings back no volume, and no renamed disk. */
async function findItemToRestore(
  { clusterApi, signal }: ClusterConnection,
  stray: FoundStray,
): Promise<TrashItem | undefined> {
  const { items } = await clusterApi.list(trashItems, {}, signal);
  const item = items.find(({ spec }) => spec.disk === stray.id && spec.member === stray.member);
  if (item === undefined || stray.reason === 'PlacedElsewhere' || isVolume(stray)) return item;
  return items.some((other) => wasTrashedBySameHealing(item, other)) ? item : undefined;
}

/** Deletes an unplaced instance that holds the stray's name. That is safe, because it has no data on any member yet. */
async function makeWay({ clusterApi, signal }: ClusterConnection, name: ObjectName): Promise<void> {
  const current = await clusterApi.get(instances, name, signal);
  if (current === undefined) return;
  const { uid = '', resourceVersion = '' } = current.metadata;
  if (current.status?.member !== undefined) {
    const what = formatKey(name);
    throw new UsageError(
      `instance ${what} already exists in the cluster; delete that instance before adopting the stray, or swap the two with "muster trash restore". The stray's disk is kept`,
    );
  }
  // On a conflict it may just have been placed, so the caller checks again.
  await clusterApi.delete(instances, name, { uid, resourceVersion }, signal).catch(ignoreReasons('Conflict'));
}

export async function discardStrays(
  connection: ClusterConnection,
  wanted: readonly string[],
  flags: GlobalFlags & { readonly yes?: boolean; readonly member?: string },
): Promise<void> {
  const found = await readStrays(connection, flags.member);
  const chosen = wanted.map((text) => findStray(found, text));
  // Refuse a volume in use: the discard request would outlive this command, and erase the volume when its instance stops.
  const used = chosen.find(({ state }) => state === 'VolumeInUse');
  if (used !== undefined)
    throw new UsageError(
      `an instance on ${used.member} is using ${used.id}; stop or discard that instance first`,
    );
  const names = chosen.map(({ id, member }) => `${id} on ${member}`).join(', ');
  if (chosen.some((stray) => !isVolume(stray) && stray.inTrash === true))
    console.error(
      'note: if an instance was healed from a standby copy, this also deletes the newer files of its volumes on that host',
    );
  if (flags.yes !== true && !(await confirm(`Remove ${names}, with everything on their disks?`, '--yes'))) {
    throw new UsageError('nothing was removed');
  }
  for (const stray of chosen) await discard(connection, stray);
}

/** Requests the discard, and waits until the host has removed the stray. The request is removed with it. */
async function discard(connection: ClusterConnection, { id, member }: FoundStray): Promise<void> {
  const { clusterApi, signal } = connection;
  await requestDiscard(connection, member, id);
  const outcome = await watchUntil(connection, members, { name: member }, async (seen) => {
    const holder = seen ?? (await getMember(clusterApi, member, signal));
    if (straysOf(holder).every((stray) => stray.id !== id)) return `${id} removed from ${member}`;
    return isMemberOffline(holder) ? `${member} is offline: it removes ${id} when it is back` : undefined;
  });
  console.error(outcome);
}

/** Retries on conflict, because the Member's host and the controllers write to it constantly. */
async function requestDiscard(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  id: string,
): Promise<void> {
  await retryOnConflict(async () => {
    const { metadata } = await getMember(clusterApi, name, signal);
    const others = metadata.annotations?.[discardStraysAnnotation]?.split(',') ?? [];
    const annotations = { [discardStraysAnnotation]: [...new Set([...others, id])].join(',') };
    const patch = { metadata: { resourceVersion: metadata.resourceVersion, annotations } };
    await clusterApi.mergePatch(members, { name }, patch, {}, signal);
  });
}

type FoundStray = Stray & { readonly member: string };

function isVolume({ state }: Stray): boolean {
  return state === 'Volume' || state === 'VolumeInUse';
}

async function readStrays(
  { clusterApi, signal }: ClusterConnection,
  only?: string,
): Promise<readonly FoundStray[]> {
  const holders =
    only === undefined
      ? (await clusterApi.list(members, {}, signal)).items
      : [await getMember(clusterApi, only, signal)];
  return holders.flatMap((one) => straysOf(one).map((stray) => ({ ...stray, member: one.metadata.name })));
}

/** Accepts an id, or a name with or without its namespace. Copies on several members share an id, so the match must be unique. */
function findStray(strays: readonly FoundStray[], text: string): FoundStray {
  const named = strays.filter(({ id, namespace, name }) => [id, name, `${namespace}/${name}`].includes(text));
  const [only] = named;
  if (only === undefined)
    throw new UsageError(`no host has a stray "${text}"; "muster stray list" lists them`);
  if (named.length === 1) return only;
  const choices = named.map(({ id, member }) => `${id} --member ${member}`).join(', ');
  throw new UsageError(`there are ${named.length} strays "${text}"; name one: ${choices}`);
}
