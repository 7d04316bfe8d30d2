import type { Member } from '../../api/generated/member.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { warning, type Finding } from './finding.ts';

/** On Linux 6.1 a file system has to apply the mount's ID map to ACLs itself, and ZFS does not. */
export function evaluateZfs(pools: readonly StoragePool[], members: readonly Member[]): readonly Finding[] {
  const affected = members.filter(({ status }) => status?.kernel?.startsWith('6.1.') === true);
  if (affected.length === 0) return [];
  const names = affected.map(({ metadata }) => metadata.name).join(', ');
  return pools
    .filter(({ spec }) => spec.driver === 'zfs' && spec.zfs?.blockMode !== true)
    .map(({ metadata }) =>
      warning(
        `StoragePool ${metadata.name}`,
        `with Linux 6.1 (on ${names}), ZFS breaks POSIX ACLs in containers, and backups of disks that have them`,
        "boot a later kernel, such as that of Debian 12's backports",
      ),
    );
}
