import { apiError } from '../api/api-error.ts';
import { backupLabel } from '../api/cluster/backup.ts';
import { backupSchedules, snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { musterGroup } from '../api/meta.ts';
import { controllersGroup } from '../api/names.ts';
import type { StreamedSubresource } from '../apiserver/subresources/streamed-subresource.ts';
import { BackupDirectory } from '../backup/backup-directory.ts';
import type { BackupHeader } from '../backup/backup-index.ts';
import type { DiskBackupStatusLine, DiskWarning } from '../backup/backup-writer.ts';
import { createDirectoryProbe } from '../backup/directory-probe.ts';
import { openBackupDestination, type DestinationDeps } from '../backup/open-backup-destination.ts';
import { findRestic } from '../backup/restic/launch-restic.ts';
import { Repository, type RepositoryLocation } from '../backup/restic/repository.ts';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import type { ResolvePath } from '../hostagent/shared/host-paths.ts';
import type { Host } from '../hostagent/host/host.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { requireStarted, type ServingDeps } from '../subresources/forward-request.ts';
import { backUpLocalSnapshot } from './back-up-local-snapshot.ts';

export interface SendingDeps extends ServingDeps<{ readonly host: Host }> {
  /** Authenticates as a controller, which may read the schedule's Secrets. */
  readonly clusterApi: ClusterApi;
  readonly resolvePath: ResolvePath;
  readonly logger: Logger;
}

const reachMs = 20_000;
const progressEveryMs = 1_000;

/**
 * `snapshots/backup`: writes a snapshot on this member into the running backup that it was taken for, and streams the progress.
 * Conflict means that this member cannot reach the destination; the member that runs the schedule then relays the disk.
 */
export function createOwnDiskSender(deps: SendingDeps): StreamedSubresource {
  const { clusterApi, clock, logger } = deps;
  const probeDirectory = createDirectoryProbe(clock);
  return {
    group: musterGroup,
    plural: snapshots.plural,
    name: 'backup',
    verbs: ['update'],
    async handle({ object, query, user, response, signal }) {
      if (!user.groups.includes(controllersGroup))
        throw apiError('Forbidden', 'snapshots/backup is for members only');
      const { host } = requireStarted(deps);
      const snapshot = object as unknown as Snapshot; // the API server has validated it
      const { labels } = snapshot.metadata;
      using deadline = createDeadline(clock, reachMs, 'reaching the destination', signal);
      const reaching = reachBackup(
        { clusterApi, probeDirectory, resolvePath: deps.resolvePath },
        labels?.[backupLabel] ?? '',
        host.places.restic,
        deadline.signal,
      );
      const { label, place } = await raceWithAbort(reaching, deadline.signal).catch((error: unknown) => {
        logger.info(
          { reason: describeError(error) },
          "the schedule's member relays this member's disks to the backup",
        );
        throw apiError('Conflict', describeError(error));
      });
      response.writeHead(200, { 'content-type': 'application/x-ndjson' }).flushHeaders();
      const send = (status: DiskBackupStatusLine): void => void response.write(`${JSON.stringify(status)}\n`);
      const progress = { sizeBytes: 0, totalBytes: 0, sentMs: clock.monotonicMs() };
      const onProgress = (sizeBytes = progress.sizeBytes, totalBytes = progress.totalBytes): void => {
        Object.assign(progress, { sizeBytes, totalBytes });
        if (clock.monotonicMs() - progress.sentMs < progressEveryMs) return;
        progress.sentMs = clock.monotonicMs();
        send({ sizeBytes, totalBytes });
      };
      try {
        // A member of an earlier release names none.
        const repository = new Repository(place, query.get('repository') ?? label.repository ?? '');
        const order = { label, repository, warn: (warning: DiskWarning) => send({ warning }) };
        send({
          saved: await backUpLocalSnapshot({ clock, clusterApi, host }, snapshot, order, {
            signal,
            onProgress,
          }),
        });
      } catch (error) {
        send({ failure: describeError(error) });
      }
      response.end();
    },
  };
}

/** Finds the running backup. Its label has a random name, so finding it proves that this host sees the schedule's storage. */
async function reachBackup(
  deps: DestinationDeps,
  name: string,
  workDirectory: string,
  signal: AbortSignal,
): Promise<{ readonly label: BackupHeader; readonly place: RepositoryLocation }> {
  await findRestic();
  const schedule = await deps.clusterApi.get(backupSchedules, { name }, signal);
  const id = schedule?.status?.running?.id;
  if (schedule === undefined || id === undefined) throw new Error(`schedule ${name} is not running`);
  const place = { ...(await openBackupDestination(deps, schedule, signal)), workDirectory };
  const directory = new BackupDirectory(place.backupStore, id);
  const label = await directory.readLabel(signal);
  if (label?.repository === undefined)
    throw new Error(`${schedule.spec.to} does not have the backup ${id} on this member`);
  await directory.probe(signal);
  return { label, place };
}
