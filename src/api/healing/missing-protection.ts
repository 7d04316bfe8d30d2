import { findCondition, type ObjectWithConditions } from '../conditions.ts';
import type { Condition } from '../meta.ts';
import { valueAt } from '../../base/json-object.ts';
import { healableCondition } from './run-lease.ts';
import { standbyFreshCondition } from './standby.ts';
import { survivableCondition } from './survivable.ts';

/** Exists only while it is false: the last scheduled snapshot of an instance or a volume was refused, or has failed. */
export const snapshotsTakenCondition = 'SnapshotsTaken';

/** Returns the conditions that report on the protection that the object's spec asks for. */
export function listProtectionConditions(object: ObjectWithConditions): readonly Condition[] {
  // An instance in a shared pool has the condition Healable without asking for it.
  const wantsHealing =
    valueAt(object, ['spec', 'standby']) !== undefined || valueAt(object, ['spec', 'healing']) === 'recreate';
  return [
    survivableCondition,
    standbyFreshCondition,
    ...(wantsHealing ? [healableCondition] : []),
    snapshotsTakenCondition,
  ].flatMap((type) => findCondition(object.status, type) ?? []);
}

/** Returns the first of those conditions that is not true, whatever the cause. */
export function findMissingProtection(object: ObjectWithConditions): Condition | undefined {
  return listProtectionConditions(object).find(({ status }) => status !== 'True');
}

/** Whether the missing protection is only a standby copy that is being made. */
export function isProtectionUnderWay(object: ObjectWithConditions): boolean {
  const awaited = ['Incomplete', 'NoCopy', 'Superseded', 'LocalDevice', 'NoStandby', 'StandbySuperseded'];
  return (
    valueAt(object, ['status', 'standby', 'next']) !== undefined &&
    findCondition(object.status, standbyFreshCondition)?.status === 'False' &&
    listProtectionConditions(object).every(
      ({ reason, status }) => status === 'True' || awaited.includes(reason),
    )
  );
}

export function describeMissingProtection({ message, type }: Condition): string {
  const subjects: Readonly<Record<string, string>> = {
    [standbyFreshCondition]: 'no usable standby copy: ',
    [healableCondition]: 'it cannot be healed: ',
  };
  return (subjects[type] ?? '') + message;
}
