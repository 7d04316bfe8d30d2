import { setTimeout as sleep } from 'node:timers/promises';
import { isApiError } from '../../../api/api-error.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { instances, members } from '../../../api/generated/resources.ts';
import { isUnheard } from '../../../api/healing/is-unheard.ts';
import { listStrayIds } from '../../../api/healing/strays.ts';
import { discardAnnotation, restoreAnnotation } from '../../../api/names.ts';
import { formatKey, type ObjectName } from '../../../api/resource.ts';
import { formatTable } from '../../../base/format-table.ts';
import { confirm } from '../../ask.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { getMember } from '../../members/member-access.ts';
import type { GlobalFlags } from '../../program/flags.ts';
import { UsageError } from '../../usage-error.ts';
import type { Member, MemberStatusStray } from '../../../api/generated/member.ts';

const titles = ['ID', 'NAMESPACE', 'NAME', 'MEMBER', 'STATE', 'REASON'];
const lookEveryMs = 300;

export async function listStrays(connection: ClusterConnection): Promise<void> {
  const rows = (await readStrays(connection)).map(({ id, namespace, name, member, state, reason }) => [
    ...[id, namespace, name, member, state, reason],
  ]);
  console.log(formatTable(titles, rows));
}

/** The object comes back as it was, so its host finds everything as it should be: what runs, runs on. */
export async function adoptStrays(
  connection: ClusterConnection,
  wanted: readonly string[],
  { all = false }: { readonly all?: boolean },
): Promise<void> {
  if (all === wanted.length > 0) throw new UsageError('name the strays to adopt, or pass --all');
  const found = await readStrays(connection);
  const chosen = all
    ? found.filter(({ reason, manifest }) => reason !== 'PlacedElsewhere' && manifest !== undefined)
    : wanted.map((text) => findStray(found, text));
  const refusals: string[] = [];
  for (const stray of chosen) {
    try {
      await adopt(connection, stray);
    } catch (error) {
      // One whose name is taken must not keep the others from coming back.
      if (!(error instanceof UsageError)) throw error;
      refusals.push(error.message);
    }
  }
  if (refusals.length > 0) throw new UsageError(refusals.join('\n'));
  if (all && chosen.length === 0) console.error('There is nothing to adopt');
}

async function adopt(connection: ClusterConnection, stray: FoundStray): Promise<void> {
  const { clusterApi, signal } = connection;
  const { manifest, member, namespace, name, reason } = stray;
  const what = `${namespace}/${name}`;
  if (stray.state === 'Volume')
    throw new UsageError(
      `${what} is a volume, which cannot be adopted: it is ${stray.id} in its pool on ${member}`,
    );
  if (reason === 'PlacedElsewhere') {
    throw new UsageError(
      `${what} is an instance of the cluster, on another member. To go on with what ${member} has, delete the instance first`,
    );
  }
  if (manifest === undefined) {
    throw new UsageError(
      `${member} has not told what ${what} was: its record is in records/instances/${stray.id}.json there, if there is one`,
    );
  }
  const lost = JSON.parse(manifest) as Instance; // as its host had it from the API
  const annotations = { ...lost.metadata.annotations, [restoreAnnotation]: 'true' };
  // What was listed and chosen comes back, whatever else its host has written into the manifest.
  const metadata = { ...lost.metadata, namespace, name, annotations };
  // The member may have another name by now.
  const status = { ...lost.status, member };
  // Manifests that are kept applied may bring back another one of the name at any time.
  for (;;) {
    try {
      await clusterApi.create(instances, { ...lost, metadata, status }, signal);
      break;
    } catch (error) {
      if (!isApiError(error, 'AlreadyExists')) throw error;
      await makeWay(connection, { namespace, name });
    }
  }
  console.error(`Instance ${what} is taken up again on ${member}`);
}

/** One that waits for this very name has nothing yet, on any member: it may go. */
async function makeWay({ clusterApi, signal }: ClusterConnection, name: ObjectName): Promise<void> {
  const current = await clusterApi.get(instances, name, signal);
  if (current === undefined) return;
  const { uid = '', resourceVersion = '' } = current.metadata;
  if (current.status?.member !== undefined) {
    const what = formatKey(name);
    throw new UsageError(
      `the cluster has another instance ${what}: delete it first, if it is this one that you want. The disk of the stray stays`,
    );
  }
  try {
    await clusterApi.delete(instances, name, { uid, resourceVersion }, signal);
  } catch (error) {
    // It has changed since: it may just have been placed.
    if (!isApiError(error, 'Conflict')) throw error;
  }
  await sleep(lookEveryMs / 10, undefined, { signal });
}

export async function discardStrays(
  connection: ClusterConnection,
  wanted: readonly string[],
  flags: GlobalFlags & { readonly yes?: boolean },
): Promise<void> {
  const found = await readStrays(connection);
  const chosen = wanted.map((text) => findStray(found, text));
  const names = chosen.map(({ id, member }) => `${id} on ${member}`).join(', ');
  if (flags.yes !== true && !(await confirm(`Remove ${names}, with everything on their disks?`, '--yes'))) {
    throw new UsageError('nothing was removed');
  }
  // A volume waits for the instance that runs with it.
  chosen.sort((a, b) => Number(a.state === 'Volume') - Number(b.state === 'Volume'));
  for (const stray of chosen) await discard(connection, stray);
}

/** The host removes it, and the wish goes with it. */
async function discard(connection: ClusterConnection, { id, member, state }: FoundStray): Promise<void> {
  const { clusterApi, signal } = connection;
  await wishDiscarded(connection, member, id);
  if (state === 'Volume') console.error(`${id} goes as soon as no instance on ${member} runs with it`);
  for (;;) {
    const holder = await getMember(clusterApi, member, signal);
    if (!listStrayIds(holder).includes(id)) {
      console.error(`${id} is removed from ${member}`);
      return;
    }
    if (isUnheard(holder)) {
      console.error(`${member} is offline: it removes ${id} when it is back`);
      return;
    }
    await sleep(lookEveryMs, undefined, { signal });
  }
}

/** The Member may have changed since it was read: its host and the controllers write into it all the time. */
async function wishDiscarded(
  { clusterApi, signal }: ClusterConnection,
  name: string,
  id: string,
): Promise<void> {
  for (;;) {
    const { metadata } = await getMember(clusterApi, name, signal);
    const others = metadata.annotations?.[discardAnnotation]?.split(',') ?? [];
    const annotations = { [discardAnnotation]: [...new Set([...others, id])].join(',') };
    const patch = { metadata: { resourceVersion: metadata.resourceVersion, annotations } };
    try {
      await clusterApi.mergePatch(members, { name }, patch, {}, signal);
      return;
    } catch (error) {
      if (!isApiError(error, 'Conflict')) throw error;
    }
  }
}

async function readStrays({ clusterApi, signal }: ClusterConnection): Promise<readonly FoundStray[]> {
  return collectStrays((await clusterApi.list(members, {}, signal)).items);
}

interface FoundStray extends Omit<MemberStatusStray, 'state'> {
  readonly state: MemberStatusStray['state'] | 'Volume';
  readonly member: string;
}

function collectStrays(members: readonly Member[]): readonly FoundStray[] {
  return members.flatMap(({ metadata, status }) =>
    [...(status?.strays ?? []), ...(status?.strayVolumes ?? []).map(describeVolume)].map((stray) => ({
      ...stray,
      member: metadata.name,
    })),
  );
}

function describeVolume(id: string): Omit<FoundStray, 'member'> {
  const [, namespace = '', name = ''] = id.split('_');
  return { id, namespace, name, state: 'Volume', reason: 'Unknown' };
}

/** By its id, or by a name, with or without the namespace, that no other one has. */
function findStray(strays: readonly FoundStray[], text: string): FoundStray {
  const byId = strays.find(({ id }) => id === text);
  if (byId !== undefined) return byId;
  const named = strays.filter(({ namespace, name }) => text === name || text === `${namespace}/${name}`);
  const [only] = named;
  if (only === undefined)
    throw new UsageError(`no host has a stray "${text}"; "muster stray list" shows them`);
  if (named.length === 1) return only;
  throw new UsageError(
    `there are ${named.length} strays "${text}"; name one by its ID: ${named.map(({ id }) => id).join(', ')}`,
  );
}
