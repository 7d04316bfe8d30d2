import { backupSchedules, clusters } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import { openBackup, type BackupChoice } from '../../backup/open-backup.ts';
import { describeError } from '../../base/describe-error.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { UsageError } from '../usage-error.ts';
import { bringDisk, bringImage, removeLeftovers, type Fate, type Restoring } from './bring-back.ts';
import { forgetPool, readReplacements, replaceMember } from './give-up.ts';

interface RestoreFlags extends BackupChoice {
  readonly replace: readonly string[];
  readonly newPool: readonly string[];
}

/** As many as a member imports for one namespace: a third upload would wait, and be dropped. */
const atOnce = 2;

/** Gives whatever has lost its content that of the backup. It keeps no state of its own, so it can be run again at any time. */
export async function restoreDisks(
  connection: ClusterConnection,
  place: string,
  flags: RestoreFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  const backup = await openBackup(place, flags, { environment: process.env, report: console.error }, signal);
  const cluster = await clusterApi.get(clusters, { name: clusterName }, signal);
  if (cluster?.status?.id !== backup.label.clusterId)
    throw new UsageError(
      `${backup.label.id} is a backup of another cluster; restore it with "musterd cluster restore ${place}" on a host that is not a member`,
    );
  const replacements = await readReplacements(connection, flags.replace);
  for (const pool of flags.newPool) await forgetPool(connection, pool);
  const fates: (Fate | 'failed')[] = [];
  // A member looks at the disk of an instance only when it has all else that this needs.
  for (const kind of ['Image', 'StorageVolume', 'Instance']) {
    const queue = backup.index.items.filter((item) => item.kind === kind).values();
    const work = async (): Promise<void> => {
      for (const item of queue) fates.push(await restoreOne({ ...connection, backup }, item, replacements));
    };
    await Promise.all(Array.from({ length: atOnce }, work));
  }
  const count = (fate: (typeof fates)[number]): number => fates.filter((one) => one === fate).length;
  console.log(`${count('is restored')} restored, ${count('already has its data')} unchanged`);
  if (count('failed') > 0) throw new Error(`${count('failed')} not restored; run the same command to retry`);
  for (const { metadata, spec } of (await clusterApi.list(backupSchedules, {}, signal)).items)
    if (spec.suspend === true)
      console.error(`Backups are suspended until you run "muster backup resume ${metadata.name}"`);
}

async function restoreOne(
  restoring: Restoring,
  item: BackupItem,
  replacements: ReadonlyMap<string, string>,
): Promise<Fate | 'failed'> {
  try {
    await replaceMember(restoring, item, replacements);
    const fate = await (item.kind === 'Image' ? bringImage : bringDisk)(restoring, item);
    await removeLeftovers(restoring, item);
    console.error(`${nameSubject(item)} ${fate}`);
    return fate;
  } catch (error) {
    console.error(`${nameSubject(item)} was not restored: ${describeError(error)}`);
    return 'failed';
  }
}
