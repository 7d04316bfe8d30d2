import { basename, dirname, join, relative } from 'node:path';
import type { PoolRef } from '../../driver.ts';
import type { PoolFiles } from '../../pool-files.ts';
import { rethrowCephAuthError } from '../ceph-login.ts';
import { describeCephFuse, describeSnapshotFuse, locateInCephfs } from './ceph-fuse.ts';

// Each pool is mounted twice. Tenants' files are changed only through `files`, where ".snap" is an ordinary name.
const filesMount = 'files';
const snapshotsMount = 'snapshots';

const mountScript = `
place=$1; shift
mountpoint -q -- "$place" && ls -U -- "$place" >/dev/null 2>&1 && exit
umount --lazy --no-canonicalize -- "$place" 2>/dev/null
umask 066
mkdir -p -- "$place" && exec "$@" "$place"
`;

const unmountScript = `
umount --lazy --no-canonicalize -- "$1/${filesMount}" "$1/${snapshotsMount}" 2>/dev/null
exec rm -df -- "$1/${filesMount}" "$1/${snapshotsMount}" "$1"
`;

/** `directory` is the member's directory for pools. */
export function createPoolMounts(files: PoolFiles, directory: string) {
  const pathOf = ({ settings, source }: PoolRef): string => locateInCephfs(source, settings?.cephfs);
  const within =
    (mount: string) =>
    (pool: PoolRef): PoolRef => ({
      ...pool,
      source: join(directory, pool.name, mount, basename(pathOf(pool))),
    });
  return {
    inFiles: within(filesMount),
    inSnapshots: within(snapshotsMount),
    /** Also replaces a broken mount. */
    mount: async (pool: PoolRef, signal: AbortSignal): Promise<void> => {
      const servers = { [filesMount]: describeCephFuse, [snapshotsMount]: describeSnapshotFuse };
      for (const [mount, describe] of Object.entries(servers)) {
        const server = describe(pool.settings?.cephfs, dirname(pathOf(pool)));
        await files
          .run('sh', ['-c', mountScript, 'mount', join(directory, pool.name, mount), ...server], signal)
          .catch((error: unknown) => rethrowCephAuthError(pool.settings?.cephfs, error));
      }
    },
    unmount: async (pool: PoolRef, signal: AbortSignal): Promise<void> => {
      await files.run('sh', ['-c', unmountScript, 'unmount', join(directory, pool.name)], signal);
    },
  };
}

/** Returns the relative path from a pool's volumes directory to its twin in the snapshots mount. Valid on every member. */
export function relativeSnapshotsPath(volumes: string): string {
  return join('../../..', snapshotsMount, relative(join(volumes, '../..'), volumes));
}
