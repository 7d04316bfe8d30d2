import { backupPath, lacksEncryptionChoice } from '../../api/cluster/backup.ts';
import { parseSchedule, ScheduleError } from '../../api/formats/schedule.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

const prefix = storagePrefix(musterGroup, backupSchedules.plural);
const keyAdvice =
  'backups contain every Secret and the CA key; name a Secret with an age key, or set spec.encryption to None';

/**
 * A user who chooses where backups go obtains every Secret and the CA's key, so permission on the kind alone is not enough.
 */
export const admitBackupSchedule: AdmissionRule = (
  { kind, place, object, stored, user },
  { authorizer, clock },
) => {
  if (kind.prefix !== prefix || object === undefined) return undefined;
  requirePermission(authorizer, user, { verb: 'get', path: backupPath });
  const after = object as unknown as BackupSchedule; // validated before admission
  const before = stored as unknown as BackupSchedule | undefined; // validated when it was stored
  const { spec } = after;
  if (startsLeak(after, before))
    throw invalidObject(kind.served, place.name, [fieldCause.required('spec.keySecretName', keyAdvice)]);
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
  if (!getsKey(after, before)) return undefined;
  return {
    object: { ...object, status: { ...after.status, unencryptedUntil: formatTimestamp(clock.now()) } },
  };
};

/** A schedule of an earlier release may stay without a choice, so that it keeps backing up to the same destination. */
function startsLeak(after: BackupSchedule, before: BackupSchedule | undefined): boolean {
  const isAsBefore =
    before !== undefined && lacksEncryptionChoice(before) && before.spec.to === after.spec.to;
  return lacksEncryptionChoice(after) && !isAsBefore;
}

function getsKey(after: BackupSchedule, before: BackupSchedule | undefined): boolean {
  return (
    before !== undefined && before.spec.keySecretName === undefined && after.spec.keySecretName !== undefined
  );
}
