import { openDirectoryStore } from './directory-store.ts';
import { isBucket, type BucketAccess, type BackupStore } from './backup-store.ts';

/** Opens a directory or a bucket. `readAccess` is called only for a bucket. */
export async function openBackupStore(
  place: string,
  readAccess: () => BucketAccess | Promise<BucketAccess>,
  resolved?: string,
): Promise<BackupStore> {
  if (!isBucket(place)) return openDirectoryStore(place, resolved);
  return (await import('./s3-store.ts')).openS3Store(place, await readAccess());
}

/** Reads the standard AWS environment variables, because keys do not belong on a command line. */
export function readBucketAccess(environment: NodeJS.ProcessEnv): BucketAccess {
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
    AWS_REGION: region,
  } = environment;
  if (!accessKeyId || !secretAccessKey)
    throw new Error('a bucket needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment');
  return {
    accessKeyId,
    secretAccessKey,
    ...(sessionToken ? { sessionToken } : {}),
    region: region || undefined,
  };
}
