import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** Keeps the keys without which a schedule's backups cannot be restored, whether the Secret or the schedule changes. */
export const admitBackupKey: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  const isSecret = kind.prefix === prefixOf(secrets) && place.namespace === systemNamespace;
  if (stored === undefined || !(isSecret || kind.prefix === prefixOf(backupSchedules))) return undefined;
  const before = viewStore(store);
  const after = viewStore(store, { prefix: kind.prefix, place, object });
  for (const schedule of before.list(backupSchedules).filter(hasBackups)) {
    const next = after.get(backupSchedules, schedule.metadata);
    if (next?.spec.to !== schedule.spec.to) continue;
    const kept = listKeys(after, next);
    if (listKeys(before, schedule).every((key) => kept.includes(key))) continue;
    const problem = `the backups of schedule ${schedule.metadata.name} need its key; put a new key on the first line of its Secret and keep the former below it, or delete the schedule first`;
    throw forbiddenWrite(kind, place.name, problem);
  }
  return undefined;
};

function hasBackups({ metadata, status }: BackupSchedule): boolean {
  const hasRun =
    (status?.lastComplete ?? status?.running) !== undefined || status?.lastRun?.state === 'Partial';
  return hasRun && metadata.deletionTimestamp === undefined;
}

function listKeys(
  view: StoreView,
  { spec: { keySecretName: name = '' } }: BackupSchedule,
): readonly string[] {
  const secret = view.get(secrets, { namespace: systemNamespace, name });
  return decodeSecretText(secret?.data?.['key']).match(/(?<=^[ \t]*)AGE-SECRET-KEY-\S+/gm) ?? [];
}
