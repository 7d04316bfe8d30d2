import { clientSideManager, isHelmManager } from '../../api/declared/declaring-managers.ts';
import { withValueAt } from '../../api/declared/field-path.ts';
import type { OverruledField } from '../../api/declared/overruled.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { decodeStoredManagers, encodeManagers, isSameManager } from '../managed-fields/manager.ts';
import { emptySet, union } from '../managed-fields/sets/field-set.ts';
import { fieldSetOf } from '../managed-fields/typed/field-set-of.ts';
import type { FieldType } from '../managed-fields/typed/field-type.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { digestValue } from './declarations.ts';

/**
 * Gives each overruled field that has its manifest's value again back to that manifest's manager. Its record has ended, so
 * nothing else would show that the field is declared, and a second decision before the next apply would not be recorded.
 * A client-side apply needs no ownership, because its annotation has the manifest.
 */
export function returnSettledFields(
  written: JsonObject,
  records: readonly OverruledField[],
  type: FieldType,
): JsonObject {
  return records.reduce((object, { path, manager: name, declared }) => {
    const value = valueAt(object, path);
    if (name === clientSideManager || value === undefined || digestValue(value) !== declared) return object;
    const managers = decodeStoredManagers(metadataOf(object).managedFields);
    const applies =
      !isHelmManager(name) || managers.some((one) => one.name === name && one.operation === 'Apply');
    const operation = applies ? 'Apply' : 'Update';
    const identity = { name, operation, apiVersion: asText(object['apiVersion']), subresource: '' } as const;
    const former = managers.find((one) => isSameManager(one, identity));
    const fields = union(former?.fields ?? emptySet, fieldSetOf(withValueAt({}, path, value), type));
    const all = [...managers.filter((one) => one !== former), { ...identity, time: '', ...former, fields }];
    return withValueAt(object, ['metadata', 'managedFields'], encodeManagers(all));
  }, written);
}
