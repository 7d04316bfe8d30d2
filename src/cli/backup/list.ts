import { isApiError } from '../../api/api-error.ts';
import { describeCapture } from '../../api/capture/consistency.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import type { BackupHeader } from '../../backup/backup-index.ts';
import { splitBackupDirectory } from '../../backup/catalog.ts';
import { type ListedBackup, listBackupsIncludingLocked } from '../../backup/lock/locked-backups.ts';
import { openBackupStore, readBucketAccess } from '../../backup/open-backup-store.ts';
import type { BackupChoice } from '../../backup/open-backup.ts';
import { UsageError } from '../../base/usage-error.ts';
import { withCluster } from '../shared/cluster-connection.ts';
import { formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { listRestorePoints } from './restore-points.ts';

// Every locked list is read whole.
const listingMs = 60 * 60_000;

/** A destination is read directly by this client, so listing works even when the cluster is gone. */
export async function listSchedulesOrBackups(
  place: string | undefined,
  { kubeconfig, output, listDigest }: OutputFlags & Pick<BackupChoice, 'listDigest'>,
): Promise<void> {
  if (place === undefined) {
    if (listDigest !== undefined) throw new UsageError('--list-digest needs a place');
    await withCluster(kubeconfig, async (connection) => {
      try {
        const { items } = await connection.clusterApi.list(backupSchedules, {}, connection.signal);
        process.stdout.write(formatObjects(items, scheduleColumns, output));
      } catch (error) {
        if (!isApiError(error, 'Forbidden')) throw error;
        // A tenant may not list schedules, so show the backups of the tenant's namespace instead.
        await listRestorePoints(connection, { output }).catch(() => Promise.reject(error));
      }
    });
    return;
  }
  const one = splitBackupDirectory(place);
  const { backups, suspicion } = await listBackupsIncludingLocked(
    await openBackupStore(one?.place ?? place, () => readBucketAccess(process.env)),
    AbortSignal.timeout(listingMs),
    console.error,
    listDigest,
  );
  if (suspicion !== undefined) console.error(`warning: ${suspicion}`);
  const rows = backups
    .filter(({ id }) => id === (one?.id ?? id))
    .map((label) => ({
      apiVersion: 'v1',
      kind: 'Backup',
      metadata: { name: label.id },
      ...label,
    }));
  const hasLocks = backups.some(({ listDigests }) => listDigests !== undefined);
  const columns = [...backupColumns, ...(hasLocks ? lockColumns : [])];
  process.stdout.write(formatObjects<(typeof rows)[number]>(rows, columns, output));
}

const scheduleColumns: readonly Column<BackupSchedule>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'TO', cell: ({ spec }) => spec.to },
  { title: 'MEMBER', cell: ({ spec }) => spec.member },
  {
    title: 'NEXT RUN',
    cell: ({ spec, status }) => (spec.suspend === true ? 'suspended' : status?.nextRunAt),
  },
  {
    title: 'LAST RUN',
    cell: ({ status }) => (status?.running === undefined ? status?.lastRun?.state : 'Running'),
  },
  { title: 'LAST COMPLETE', cell: ({ status }) => status?.lastComplete?.startedAt },
  {
    title: 'SIZE',
    cell: ({ status }) => status?.lastComplete && humanizeBytes(status.lastComplete.sizeBytes),
  },
  { title: 'MESSAGE', cell: ({ status }) => (status?.running ?? status?.lastRun)?.message, isWide: true },
  { title: 'FORMAT', cell: ({ status }) => status?.format, isWide: true },
  { title: 'LOCKED UNTIL', cell: ({ status }) => status?.lockedUntil, isWide: true },
];

const backupColumns: readonly Column<BackupHeader>[] = [
  { title: 'ID', cell: ({ id }) => id },
  { title: 'STATE', cell: ({ state }) => state },
  { title: 'SIZE', cell: ({ sizeBytes }) => (sizeBytes === undefined ? '' : humanizeBytes(sizeBytes)) },
  { title: 'ENCRYPTED', cell: ({ isEncrypted }) => (isEncrypted ? 'yes' : 'no') },
  { title: 'CLUSTER', cell: ({ clusterId }) => clusterId },
  {
    title: 'ADDED',
    cell: ({ addedBytes }) => (addedBytes === undefined ? undefined : humanizeBytes(addedBytes)),
  },
  { title: 'CONSISTENCY', cell: ({ consistency }) => describeCapture({ consistency }) },
];

const lockColumns: readonly Column<ListedBackup>[] = [
  { title: 'LOCKED AT', cell: ({ lockedAt }) => lockedAt },
  {
    title: 'LOCKED UNTIL',
    cell: ({ isConflicting, lockedUntil }) => (isConflicting ? 'conflicting' : lockedUntil),
  },
  {
    title: 'LIST DIGEST',
    cell: ({ isConflicting, listDigests }) => (isConflicting ? 'conflicting' : listDigests?.at(-1)),
    isWide: true,
  },
];
