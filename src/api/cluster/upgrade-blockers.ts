import type { BackupSchedule } from '../generated/backup-schedule.ts';
import { describeEncryptionChoice, lacksEncryptionChoice } from './backup.ts';

/** The objects that can keep an upgrade from finishing. */
export interface UpgradeSubjects {
  readonly backupSchedules: readonly BackupSchedule[];
}

/** Returns the decisions that Muster cannot make for the administrator. The feature level stays held until there are none. */
export function listUpgradeBlockers({ backupSchedules }: UpgradeSubjects): string[] {
  return backupSchedules
    .filter(lacksEncryptionChoice)
    .map(
      ({ metadata: { name } }) =>
        `backup schedule ${name} has no key (run: ${describeEncryptionChoice(name)})`,
    )
    .toSorted();
}
