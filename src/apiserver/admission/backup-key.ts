import { secrets } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { backupSchedules } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { asText, valueAt } from '../../base/json-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Keeps the key without which a schedule's backups cannot be restored. */
export const admitBackupKey: AdmissionRule = ({ kind, object, place, stored }, { store }) => {
  if (kind.prefix !== prefixOf(secrets) || place.namespace !== systemNamespace) return undefined;
  const [before = [], after = []] = [stored, object].map(
    (one) =>
      decodeSecretText(asText(valueAt(one, ['data', 'key']))).match(/AGE-SECRET-KEY-\S+/g) ??
      ([] as string[]),
  );
  if (before.every((key) => after.includes(key))) return undefined;
  const user = viewStore(store)
    .list(backupSchedules)
    .find(({ metadata, spec, status }) => {
      const hasBackups =
        (status?.lastComplete ?? status?.running) !== undefined || status?.lastRun?.state === 'Partial';
      return spec.keySecretName === place.name && hasBackups && metadata.deletionTimestamp === undefined;
    });
  if (user === undefined) return undefined;
  const problem = `the backups of schedule ${user.metadata.name} need its key; put a new key on the first line and keep the former below it, or delete the schedule first`;
  throw forbiddenWrite(kind, place.name, problem);
};
