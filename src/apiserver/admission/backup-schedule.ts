import { backupPath } from '../../api/cluster/backup.ts';
import { parseSchedule, ScheduleError } from '../../api/formats/schedule.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

const prefix = storagePrefix(musterGroup, backupSchedules.plural);

/**
 * A user who chooses where backups go obtains every Secret and the CA's key, so permission on the kind alone is not enough.
 */
export const admitBackupSchedule: AdmissionRule = ({ kind, place, object, user }, { authorizer }) => {
  if (kind.prefix !== prefix || object === undefined) return undefined;
  requirePermission(authorizer, user, { verb: 'get', path: backupPath });
  const { spec } = object as unknown as BackupSchedule; // validated before admission
  for (const [field, schedule = ''] of [
    ['spec.schedule', spec.schedule],
    ['spec.drill.schedule', spec.drill?.schedule],
  ] as const) {
    try {
      parseSchedule(schedule, '');
    } catch (error) {
      if (!(error instanceof ScheduleError)) throw error;
      throw invalidObject(kind.served, place.name, [fieldCause.invalid(field, schedule, error.message)]);
    }
  }
  return undefined;
};
