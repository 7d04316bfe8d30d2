// Follows a disk that its member takes from `status.recovery`, with a deadline for each state.
import { isApiError } from '../../api/api-error.ts';
import { awaitsBackupReason } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { BackupRestoreStatusItem as Progress } from '../../api/generated/backup-restore.ts';
import type { Image } from '../../api/generated/image.ts';
import { images, members } from '../../api/generated/resources.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { importingMemberOf } from '../../api/image/image-source.ts';
import { systemClock } from '../../base/clock.ts';
import { isReady, read, waitThroughFailures, waitUnlessFailing, type Client } from '../client.ts';
import { findResource } from '../kinds.ts';
import type { InstanceOrVolume } from '../plan/restore-plan.ts';
import { update } from '../restore-job.ts';

/** Is called with each state of the disk. Throws once the disk has been in one state for too long, or has failed too often. */
export type DiskProgressCallback = (next: Omit<Progress, 'since'>) => Promise<void>;

export const uploadTimeoutMs = 5 * 60_000;
/** The timeout of a wait for a member. It allows a member that has just joined to create its pools and networks. */
export const placementTimeoutMs = 2 * 60_000;
const longestMs: Partial<Record<Progress['state'], number>> = {
  AwaitingUpload: uploadTimeoutMs,
  Uploading: Infinity,
  Unpacking: Infinity,
};
// The limit of failures per disk. The member itself retries indefinitely, which would block the disks that are queued
// behind this one.
const maxFailures = 3;
export const noUploadMessage = 'no client uploaded it within 5 minutes';

export class NoUploadError extends Error {}

export function trackProgress(
  first?: Progress,
  save?: (progress: Progress) => Promise<void>,
): DiskProgressCallback {
  let before = first;
  return async (next) => {
    const { state, message = '' } = next;
    const since = before?.state === state ? before.since : formatTimestamp(systemClock.now());
    const isNewFailure = state === 'Retrying' && before?.state !== state;
    const failures = isNewFailure ? (before?.failures ?? 0) + 1 : before?.failures;
    before = { image: before?.image, ...next, since, failures };
    await save?.(before);
    if (
      systemClock.now() - Date.parse(since) > (longestMs[state] ?? placementTimeoutMs) ||
      failures === maxFailures
    )
      throw state === 'AwaitingUpload'
        ? new NoUploadError(noUploadMessage)
        : new Error(`no progress: ${message}`);
  };
}

export interface Delivery {
  /** Has the member read the content by itself. Returns false if it has to be staged instead. */
  readonly stream: (
    placed: InstanceOrVolume,
    wait: (signal: AbortSignal) => Promise<unknown>,
  ) => Promise<boolean>;
  readonly stage: (member: string) => Promise<Image>;
}

/** Waits until the member has the disk, and sends the content if the member needs it. Returns the Image that it was staged in. */
export async function deliverDisk(
  own: Client,
  subject: InstanceOrVolume,
  { stream, stage }: Delivery,
  track: DiskProgressCallback,
): Promise<Image | undefined> {
  const follow = (isStaged: boolean, signal = own.signal): Promise<InstanceOrVolume> =>
    waitUnlessFailing({ ...own, signal }, findResource(subject), subject, async ({ status }) => {
      // An instance that its member still knows is `Prepared` even if its disk could not be created, so `Ready` has the cause.
      const isPreparing = findCondition(status, 'Prepared')?.status === 'False';
      const { reason = '', message = '' } = findCondition(status, isPreparing ? 'Prepared' : 'Ready') ?? {};
      if (status?.recovery === undefined || (reason === awaitsBackupReason && !isStaged)) return true;
      const busy = ['Making', 'Preparing'].includes(reason) ? 'Unpacking' : 'Waiting';
      const detail =
        reason === awaitsBackupReason ? 'it has received the content' : message || 'no status reported';
      await track({
        state: reason === 'Failed' ? 'Retrying' : busy,
        message: status.member === undefined ? detail : `member ${status.member}: ${detail}`,
      });
      return false;
    });
  const placed = await follow(false);
  const { status } = placed;
  if (status?.recovery === undefined) return undefined;
  if (await stream(placed, (signal) => follow(true, signal))) return undefined;
  const image = await stage(status.member ?? '');
  const digest = image.status?.digest;
  // The digest of a disk in pieces is known only now.
  if (image.spec.digest === undefined)
    await update(own, subject, ({ status: now }) =>
      now?.recovery?.backup === status.recovery?.backup ? { status: { recovery: { digest } } } : undefined,
    );
  await follow(true);
  return image;
}

/** Waits while a client uploads the content. The client deletes the Image if its upload fails. */
export function awaitUpload(
  own: Client,
  image: Image,
  name: string,
  track: DiskProgressCallback,
): Promise<Image> {
  return waitThroughFailures(own, images, image, async (seen) => {
    if (isReady(seen)) return true;
    const member = importingMemberOf(seen) ?? '';
    // The status of a member that has died still shows it as fetching.
    const isDown = member !== '' && isMemberOffline(await read(own, members, member));
    const isUploading = seen.status?.members?.some(({ state }) => state === 'Fetching') === true;
    const message = `${isUploading ? 'uploading' : 'waiting for an upload'} to ${member || 'a member'}`;
    const next = {
      state: isUploading ? 'Uploading' : 'AwaitingUpload',
      message,
      image: image.metadata.name,
    } as const;
    await track(isDown ? { state: 'Waiting', message: `member ${member} is offline` } : next);
    return false;
  }).catch((error: unknown) => {
    throw isApiError(error, 'Conflict') ? uploadFailed(name) : error;
  });
}

export function uploadFailed(name: string): Error {
  return new Error(`the upload of ${name} failed or was cancelled`);
}
