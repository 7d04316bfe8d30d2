import { listLoginArgs } from '../ceph-login.ts';
import type { PoolSettings } from '../../driver.ts';

type Settings = PoolSettings['cephfs'];

/** Returns a pool's path in its file system. */
export function locateInCephfs(name: string, settings: Settings): string {
  return settings?.path ?? `/${name}`;
}

/** Returns the ceph-fuse command for this directory of the file system, with all arguments except the mount point. */
function describeClient(settings: Settings, root: string): readonly string[] {
  return [
    ...[
      'ceph-fuse',
      ...listLoginArgs({ configFile: settings?.configFile, user: settings?.user }),
      `--client_mountpoint=${root}`,
    ],
    ...(settings?.fileSystem === undefined ? [] : [`--client_fs=${settings.fileSystem}`]),
    ...['--client_mount_timeout=20', '--admin_socket=', '--pid_file='],
    // The kernel checks permissions, because it knows the caller's groups and capabilities.
    ...['--fuse_default_permissions=true', '--client_permissions=false', '--fuse_set_user_groups=false'],
    // ceph-fuse's other way to invalidate dentries is to remount, and it cannot reach a container's mount.
    ...['--client_try_dentry_invalidate=true', '--client_die_on_failed_dentry_invalidate=false'],
  ];
}

/**
 * Like `describeClient`, but gives the snapshot directory a name that no path can contain, because a tenant's
 * snapshots would escape its quota.
 */
export function describeCephFuse(settings: Settings, root: string): readonly string[] {
  return [...describeClient(settings, root), '--client_snapdir=/'];
}

export function describeSnapshotFuse(settings: Settings, root: string): readonly string[] {
  return [...describeClient(settings, root), '--client_snapdir=.snap'];
}

/** Uses a small cache, because the client's memory counts as QEMU's, and the guest has its own cache. */
export function describeMachineFuse(settings: Settings, root: string): readonly string[] {
  return [...describeCephFuse(settings, root), '--client_oc_size=32M', '--client_oc_max_dirty=16M'];
}
