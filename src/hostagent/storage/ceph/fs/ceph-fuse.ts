import { listLoginArgs } from '../ceph-login.ts';
import type { PoolSettings } from '../../driver.ts';

type Settings = PoolSettings['cephfs'];

/** Where a pool is in its file system. */
export function locateInCephfs(name: string, settings: Settings): string {
  return settings?.path ?? `/${name}`;
}

/** The program that serves this directory of the file system, with all arguments but the place where it is mounted. */
function describeClient(settings: Settings, root: string): readonly string[] {
  return [
    ...[
      'ceph-fuse',
      ...listLoginArgs({ configFile: settings?.configFile, user: settings?.user }),
      `--client_mountpoint=${root}`,
    ],
    ...(settings?.fileSystem === undefined ? [] : [`--client_fs=${settings.fileSystem}`]),
    ...['--client_mount_timeout=20', '--admin_socket=', '--pid_file='],
    // The kernel knows the groups and capabilities of who asks.
    ...['--fuse_default_permissions=true', '--client_permissions=false', '--fuse_set_user_groups=false'],
    // Its other way to make the kernel forget is to mount again, and it cannot reach the mount of a container.
    ...['--client_try_dentry_invalidate=true', '--client_die_on_failed_dentry_invalidate=false'],
  ];
}

/** The same, with snapshots in a directory whose name nobody can say: those of a tenant would escape its quota. */
export function describeCephFuse(settings: Settings, root: string): readonly string[] {
  return [...describeClient(settings, root), '--client_snapdir=/'];
}

export function describeSnapshotFuse(settings: Settings, root: string): readonly string[] {
  return [...describeClient(settings, root), '--client_snapdir=.snap'];
}

/** Its memory counts as QEMU's, and the guest has a cache of its own. */
export function describeMachineFuse(settings: Settings, root: string): readonly string[] {
  return [...describeCephFuse(settings, root), '--client_oc_size=32M', '--client_oc_max_dirty=16M'];
}
