import { isTrue } from '../../api/conditions.ts';
import { instances, members, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import { isUnheard } from '../../api/healing/is-unheard.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import { subjectResources } from '../../backup/subject-access.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { getMember } from '../members/member-access.ts';
import { retryOnConflict } from '../retry-on-conflict.ts';
import { UsageError } from '../usage-error.ts';

const ofStatus = { subresource: 'status' } as const;

/** Reads `LOST=MEMBER`. Only a person knows that a member does not return, and even then it must not be heard from. */
export async function readReplacements(
  { clusterApi, signal }: ClusterConnection,
  words: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const replacements = new Map<string, string>();
  for (const word of words) {
    const [, lost, heir] = /^([^=]+)=([^=]+)$/.exec(word) ?? [];
    if (lost === undefined || heir === undefined)
      throw new UsageError(`--replace ${word}: write LOST=MEMBER, such as n3=n1`);
    const former = await clusterApi.get(members, { name: lost }, signal);
    // One that has not joined since a restore has no id.
    if (former?.status?.id !== undefined && !isUnheard(former))
      throw new UsageError(`--replace ${word}: ${lost} is online, so its instances are not lost`);
    if (!isTrue((await getMember(clusterApi, heir, signal)).status, 'Online'))
      throw new UsageError(`--replace ${word}: ${heir} is not online`);
    replacements.set(lost, heir);
  }
  return replacements;
}

/** Reassigns an instance or volume of a lost member to its replacement. If the lost member returns, it keeps the disk as a stray. */
export function replaceMember(
  connection: ClusterConnection,
  item: BackupItem,
  replacements: ReadonlyMap<string, string>,
): Promise<void> {
  return retryOnConflict(() => reassign(connection, item, replacements));
}

/** Each write is conditional: if healing reassigned the object meanwhile, two members would otherwise hold the same epoch. */
async function reassign(
  { clusterApi, signal }: ClusterConnection,
  item: BackupItem,
  replacements: ReadonlyMap<string, string>,
): Promise<void> {
  const name = { namespace: item.namespace, name: item.name };
  const instance = item.kind === 'Instance' ? await clusterApi.get(instances, name, signal) : undefined;
  const volume =
    item.kind === 'StorageVolume' ? await clusterApi.get(storageVolumes, name, signal) : undefined;
  const { metadata, status: { member: lost = '', epoch = 0 } = {} } = instance ?? volume ?? {};
  const member = replacements.get(lost);
  if (member === undefined || metadata?.uid !== item.uid) return;
  let { resourceVersion } = metadata;
  const patch = async (change: object, options = {}): Promise<void> => {
    const conditional = { ...change, metadata: { resourceVersion } };
    const written = await clusterApi.mergePatch(
      subjectResources[item.kind],
      name,
      conditional,
      options,
      signal,
    );
    ({ resourceVersion } = written.metadata);
  };
  // The spec goes first: after an interruption, the status still names the lost member, so a retry continues.
  if (instance?.spec.placement?.member === lost) await patch({ spec: { placement: { member } } });
  if (volume?.spec.member === lost) await patch({ spec: { member } });
  const ofKind = instance === undefined ? { formerMembers: null } : { evacuation: null };
  await patch({ status: { member, epoch: epoch + 1, move: null, ...ofKind } }, ofStatus);
  console.error(`${nameSubject(item)} moves from ${lost} to ${member}`);
}

/** Has the cluster create a shared pool again. Storage that still exists is reused, and nothing in it is removed. */
export function forgetPool(connection: ClusterConnection, name: string): Promise<void> {
  return retryOnConflict(() => resetPoolStatus(connection, name));
}

async function resetPoolStatus({ clusterApi, signal }: ClusterConnection, name: string): Promise<void> {
  const pool = await clusterApi.get(storagePools, { name }, signal);
  if (pool === undefined || !isSharedDriver(pool.spec.driver))
    throw new UsageError(
      `--new-pool ${name}: there is no shared pool of that name; a new host creates its local pools automatically`,
    );
  const online = (await clusterApi.list(members, {}, signal)).items.filter(({ status }) =>
    isTrue(status, 'Online'),
  );
  const parts =
    pool.status?.members?.filter((part) => online.some(({ metadata }) => metadata.name === part.name)) ?? [];
  const isThere = parts.some(({ state }) => state === 'Created');
  if (!isThere)
    await clusterApi.mergePatch(
      storagePools,
      { name },
      { metadata: { resourceVersion: pool.metadata.resourceVersion }, status: { made: null, members: null } },
      ofStatus,
      signal,
    );
  console.error(`pool ${name} is ${isThere ? 'there' : 'to be recreated'}`);
}
