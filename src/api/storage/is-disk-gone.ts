import { findCondition, type ObjectWithConditions } from '../conditions.ts';

/** Whether the member of an instance or a volume has reported that its disk is missing from the pool. */
export function isDiskGone({ status }: ObjectWithConditions): boolean {
  return (
    findCondition(status, 'Prepared')?.reason === 'RootDiskGone' ||
    findCondition(status, 'Ready')?.reason === 'Gone'
  );
}
