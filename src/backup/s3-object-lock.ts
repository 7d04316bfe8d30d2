import { formatTimestamp } from '../api/formats/timestamp.ts';
import { ignoreCodes } from '../base/system-code-of.ts';
import type { BucketAccess, VersionRef, VersionedStore } from './backup-store.ts';
import { S3Error, createS3Fetch, readElement } from './s3-fetch.ts';
import { withS3Retries } from './s3-retry.ts';
import { escapeReserved } from './s3-sign.ts';

interface Location {
  readonly origin: string;
  readonly bucket: string;
  /** The prefix of all keys. */
  readonly root: string;
}

const noLockCodes = [
  'NoSuchKey',
  'NoSuchObjectLockConfiguration',
  'NoSuchVersion',
  'ObjectLockConfigurationNotFoundError',
];

/** GetObjectLockConfiguration, PutObjectRetention and GetObjectRetention. */
export function openObjectLock(
  { origin, bucket, root }: Location,
  access: BucketAccess,
): Pick<VersionedStore, 'lock' | 'readLock' | 'requireObjectLock'> {
  function send(target: string, init: RequestInit, signal: AbortSignal): Promise<Response> {
    return withS3Retries(async () => {
      const response = await createS3Fetch(access, signal)(`${origin}/${bucket}/${target}`, init);
      if (!response.ok) throw new S3Error(response.status, await response.text());
      return response;
    }, signal);
  }
  function locateRetention({ path, versionId }: VersionRef): string {
    const key = escapeReserved(encodeURIComponent(root + path)).replaceAll('%2F', '/');
    return `${key}?retention=&versionId=${encodeURIComponent(versionId)}`;
  }
  async function readLock(version: VersionRef, signal: AbortSignal): Promise<number> {
    const response = await send(locateRetention(version), {}, signal).catch(ignoreCodes(...noLockCodes));
    const xml = (await response?.text()) ?? '';
    return readElement(xml, 'Mode') === 'COMPLIANCE'
      ? Date.parse(readElement(xml, 'RetainUntilDate')) || 0
      : 0;
  }
  return {
    readLock,
    async requireObjectLock(signal) {
      const refusal = `bucket ${bucket} on ${origin} cannot lock backups`;
      const response = await send('?object-lock=', {}, signal)
        .catch(ignoreCodes('ObjectLockConfigurationNotFoundError'))
        .catch((cause: unknown) => Promise.reject(new Error(refusal, { cause })));
      if (readElement((await response?.text()) ?? '', 'ObjectLockEnabled') !== 'Enabled')
        throw new Error(`${refusal}: use a bucket with Object Lock enabled, or remove spec.lockDays`);
      const serverMs = Date.parse(response?.headers.get('date') ?? '');
      if (Number.isNaN(serverMs)) throw new Error(`${refusal}: the server does not send its time`);
      return serverMs;
    },
    async lock(version, untilMs, signal) {
      const fields = `<Mode>COMPLIANCE</Mode><RetainUntilDate>${formatTimestamp(untilMs)}</RetainUntilDate>`;
      const body = `<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${fields}</Retention>`;
      const errors: unknown[] = [];
      const note = (error: unknown): undefined => void errors.push(error);
      // A longer lock, such as the bucket's default, makes the server refuse this. So only what is read back counts.
      await send(
        locateRetention(version),
        { method: 'PUT', body, headers: { 'content-type': 'application/xml' } },
        signal,
      ).catch(note);
      const lockedMs = (await readLock(version, signal).catch(note)) ?? 0;
      if (lockedMs >= untilMs) return lockedMs;
      signal.throwIfAborted();
      throw new Error(`bucket ${bucket} has not locked ${version.path} in compliance mode`, {
        cause: errors[0],
      });
    },
  };
}
