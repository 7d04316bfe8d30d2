import type { ConditionText } from '../../api/conditions.ts';

/** The free space of this member's database, which the store measures and the agent reports. */
export interface DatabaseDisk {
  readonly level: () => 'full' | 'low' | 'ok';
  /** Calls back when the level changes. Returns a function that unsubscribes. */
  readonly subscribe: (changed: () => void) => () => void;
}

export const diskCondition = 'DiskPressure';

// The messages have no figures, which would cause a write on every reconcile.
export const diskConditions: Record<ReturnType<DatabaseDisk['level']>, ConditionText> = {
  ok: { status: 'False', reason: 'DiskHasRoom', message: "The database's disk has enough free space" },
  low: {
    status: 'True',
    reason: 'DiskLow',
    message:
      "The database's disk is nearly full: this member does not accept writes that grow the database. " +
      'Free some space on that disk, or enlarge it',
  },
  full: {
    status: 'True',
    reason: 'DiskFull',
    message:
      "The database's disk is full: this member accepts only deletions, for which it has reserved " +
      'space. Free some space on that disk, or enlarge it',
  },
};
