import { findCondition } from '../../api/conditions.ts';
import type { Image } from '../../api/generated/image.ts';
import { importingMemberOf, isRefreshWanted, membersWithImage } from '../../api/image/image-source.ts';
import { isUpdateRejectedMessage } from '../../api/legacy-messages.ts';

/** This member's next action for one image. */
export type ImagePlan = 'fetch' | 'import' | 'keep' | 'nothing' | 'remove';

export function planImage(
  image: Image,
  memberName: string,
  isHere: boolean,
  mayTearDown: boolean,
): ImagePlan {
  const { status = {} } = image;
  const isListed = status.members?.some(({ name }) => name === memberName) ?? false;
  const isSource = importingMemberOf(image) === memberName;
  const isWanted = isSource || status.wantedMembers?.includes(memberName) === true;
  if (isWanted && !mayTearDown) return isHere ? 'keep' : planArrival(image, memberName, isSource);
  return isListed ? 'remove' : 'nothing';
}

function planArrival(image: Image, memberName: string, isSource: boolean): ImagePlan {
  const { status = {} } = image;
  const hasHolder = membersWithImage(image).some((name) => name !== memberName);
  if (status.digest !== undefined && hasHolder) return 'fetch';
  // No other member has a copy, so the importing member imports again from the image's source, which may still exist.
  if (isSource) return 'import';
  return status.digest === undefined ? 'nothing' : 'fetch';
}

const retryUpdateMs = 15 * 60_000;

/** Whether this member should check for a newer version now. An interval of 0 disables automatic checks. */
export function isUpdateDue(image: Image, memberName: string, nowMs: number, intervalMs: number): boolean {
  const { metadata, spec, status = {} } = image;
  if (importingMemberOf(image) !== memberName || metadata.deletionTimestamp !== undefined) return false;
  // An image from a snapshot can be refreshed only on the snapshot's member, so wait until the controller has chosen it.
  const isImporterKnown =
    spec.source.snapshot === undefined ||
    findCondition(status, 'Ready')?.observedGeneration === metadata.generation;
  if (isRefreshWanted(image)) return isImporterKnown;
  if (spec.autoUpdate !== true || intervalMs === 0) return false;
  const sinceMs = nowMs - Date.parse(status.checkedAt ?? metadata.creationTimestamp ?? '');
  return sinceMs >= (isWorthRetrying(status) ? retryUpdateMs : intervalMs);
}

function isWorthRetrying(status: Image['status']): boolean {
  const last = findCondition(status, 'UpToDate');
  return (
    last !== undefined && last.status !== 'True' && !(status?.updateRejected ?? isUpdateRejectedMessage(last))
  );
}
