import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member } from '../../api/generated/member.ts';
import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import { inUseFinalizer } from '../../api/names.ts';
import { findCephDiskShortage } from '../../api/storage/ceph.ts';
import type { Draft } from '../draft.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { isOnline } from '../member/availability.ts';
import { blocked, settled, type Outcome, type Step } from '../step.ts';
import { findValidCephStatus, type CephDeps } from './ceph-view.ts';

export const diskFinalizerStep: Step<CephDisk, CephDeps> = {
  run(draft, deps) {
    const { metadata } = draft;
    if (!isDeleting(metadata)) addFinalizer(metadata, inUseFinalizer);
    else if (findKeeping(draft, deps) === undefined) removeFinalizer(metadata, inUseFinalizer);
    return settled;
  },
};

export const diskReadyStep: Step<Draft<CephDisk>, CephDeps> = {
  condition: 'Ready',
  run(draft, deps) {
    const { cluster, report, osd, member, part } = look(draft, deps);
    if (osd !== undefined && osd.state !== 'New') draft.status.osd = osd.id;
    if (isDeleting(draft.metadata)) return findKeeping(draft, deps) ?? blocked('Deleting', 'it is gone');
    if (cluster === undefined) return blocked('NoCeph', 'CephCluster "ceph" not found', true);
    if (member === undefined)
      return blocked('NoMember', `member "${draft.spec.member}" does not exist`, true);
    if (osd?.state === 'Up') return { kind: 'settled', message: '' };
    if (!isOnline(member)) return blocked('MemberOffline', `${draft.spec.member} is offline`);
    const failure = part?.message ?? findFailure(member, draft.status.osd);
    if (failure !== undefined) return blocked('Failed', failure, true);
    if (report === undefined) return blocked('NoAnswer', 'waiting for the Ceph monitors');
    return draft.status.osd === undefined
      ? blocked('Preparing', 'it is being formatted')
      : blocked('Down', 'its OSD is down');
  },
};

function look({ metadata: { uid }, spec }: CephDisk, { getCluster, listMembers }: CephDeps) {
  const cluster = getCluster();
  const report = findValidCephStatus(cluster);
  const member = listMembers().find(({ metadata }) => metadata.name === spec.member);
  const osd = report?.osds?.find((one) => one.uid === uid);
  return { cluster, report, osd, member, part: member?.status?.ceph?.disks?.find((one) => one.uid === uid) };
}

function findFailure({ status }: Member, id: number | undefined): string | undefined {
  const { daemons = [], message } = status?.ceph ?? {};
  return daemons.find(({ name }) => name === `osd.${String(id)}`)?.message ?? message;
}

/** Returns why a deleted CephDisk must keep its finalizer, or undefined if it can go. */
function findKeeping(disk: CephDisk, deps: CephDeps): Outcome | undefined {
  const { cluster, report, osd, member, part } = look(disk, deps);
  if (cluster === undefined || cluster.status?.ending === true) return undefined;
  const isForced = isForceRemoved(disk.metadata);
  if (osd !== undefined) {
    const lack = findCephDiskShortage(cluster, deps.listDisks());
    return blocked('Draining', `Deleting: ${lack ?? 'its data is moving to other disks'}`);
  }
  if (report === undefined && disk.status?.osd !== undefined && !isForced)
    return blocked('NoAnswer', 'Deleting: waiting for the Ceph monitors');
  if (member === undefined || part?.state === 'Released') return undefined;
  // The disk is released without a wipe, because the removal of an offline member and the deletion of its disk would
  // otherwise wait for each other.
  if (!isOnline(member) && isDeleting(member.metadata)) return undefined;
  if (isForced && (!isOnline(member) || part?.state === 'Failed')) return undefined;
  return blocked('CleaningUp', `Deleting: ${part?.message ?? `waiting for ${disk.spec.member} to wipe it`}`);
}
