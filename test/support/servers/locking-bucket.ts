import assert from 'node:assert/strict';
import { S3mini } from 's3mini';
import type { BucketAccess } from '../../../src/backup/backup-store.ts';
import { createS3Fetch } from '../../../src/backup/s3-fetch.ts';

const { signal } = new AbortController();

/** Creates a bucket with Object Lock on the server of `other`, and returns a destination in it. */
export async function createLockingBucket(
  other: string,
  name: string,
  access: BucketAccess,
): Promise<string> {
  const url = new URL(`/${name}`, other).href;
  const headers = { 'x-amz-bucket-object-lock-enabled': 'true' };
  const response = await createS3Fetch(access, signal)(url, { method: 'PUT', headers });
  assert(response.ok, await response.text());
  return `${url}/site (1)`;
}

function connect(place: string, access: BucketAccess): S3mini {
  const endpoint = place.slice(0, place.lastIndexOf('/'));
  return new S3mini({ ...access, endpoint, region: 'us-east-1', fetch: createS3Fetch(access, signal) });
}

/** Tries to delete every version and delete marker for good. Returns the keys of those that stay. */
export async function deleteAllVersions(place: string, access: BucketAccess): Promise<readonly string[]> {
  const bucket = connect(place, access);
  const list = async () => (await bucket.listObjects('/', '', undefined, { versions: true })) ?? [];
  for (const { Key: key, VersionId: versionId = '' } of await list())
    await bucket.deleteObject({ key, versionId }).catch(() => undefined);
  return (await list()).map(({ Key }) => Key);
}

/** Deletes what it can, overwrites the rest, and hides half of that behind delete markers. */
export async function destroyBackups(place: string, access: BucketAccess): Promise<void> {
  const bucket = connect(place, access);
  for (const [index, key] of (await deleteAllVersions(place, access)).entries()) {
    await bucket.putObject(key, 'overwritten');
    if (index % 2 === 0) await bucket.deleteObject(key);
  }
}
