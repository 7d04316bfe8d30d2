import { findCondition, isTrue } from '../../api/conditions.ts';
import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import { bad, good, warning, type Finding } from './finding.ts';

/**
 * Checks the members' own Ceph cluster. Redundancy is not checked with fewer than three members, which cannot have it:
 * a permanent warning would hide others.
 */
export function evaluateCeph(
  ceph: CephCluster | undefined,
  disks: readonly CephDisk[],
  memberCount: number,
): readonly Finding[] {
  const ofDisks = disks
    .filter(({ status }) => !isTrue(status, 'Ready'))
    .map(({ metadata: { name }, status }) =>
      warning(
        `CephDisk ${name}`,
        findCondition(status, 'Ready')?.message ?? '',
        'muster cloud disk list, add and remove',
      ),
    );
  if (ceph === undefined) return ofDisks;
  const said = (type: string): string => findCondition(ceph.status, type)?.message ?? 'it has no status yet';
  const look = 'on a member: ceph --conf /var/lib/muster/ceph/ceph.conf health detail';
  if (!isTrue(ceph.status, 'Ready')) return [bad('Ceph', said('Ready'), look), ...ofDisks];
  // Ceph moves data whenever a pool grows, and warns if a copy is missing meanwhile.
  const isMoving = findCondition(ceph.status, 'Healthy')?.reason === 'Moving';
  return [
    isTrue(ceph.status, 'Healthy') || isMoving
      ? good('Ceph', said(isMoving ? 'Healthy' : 'Ready'))
      : warning('Ceph', said('Healthy'), look),
    ...(isTrue(ceph.status, 'Redundant') || memberCount < 3
      ? []
      : [warning('Ceph', said('Redundant'), 'muster cloud add, until three members have disks')]),
    ...ofDisks,
  ];
}
