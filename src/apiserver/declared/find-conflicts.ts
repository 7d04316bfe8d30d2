import { namespaces } from '../../api/builtin.ts';
import { isSamePath, overlaps, withValueAt, type FieldPath } from '../../api/declared/field-path.ts';
import type { OverruledField } from '../../api/declared/overruled.ts';
import { clearedDefaults } from '../../api/generated/own-writes.ts';
import { standbySinceAnnotation } from '../../api/link/replica.ts';
import { musterApiVersion } from '../../api/meta.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { digestValue, listDeclarations } from './declarations.ts';
import { listTakenFields, type ObjectChange } from './taken-fields.ts';

/** A field that a write changes, and that a manifest would change again. */
export type ManifestConflict = Pick<OverruledField, 'declared' | 'manager' | 'path'>;

/** `records` are those of the stored object. */
export function findManifestConflicts(
  change: ObjectChange,
  records: readonly OverruledField[],
): readonly ManifestConflict[] {
  const { stored, object, type } = change;
  const changedAgain = records.filter(({ path, live, declared }) => {
    const digest = digestValue(valueAt(object, path));
    return digest !== live && digest !== declared;
  });
  const taken = listDeclarations(stored, type).flatMap((declaration) => {
    const { manager, values } = declaration;
    const isRecorded = (path: FieldPath): boolean =>
      records.some((one) => one.manager === manager && overlaps(one.path, path));
    return listTakenFields(change, declaration)
      .filter((path) => !isRecorded(path) && !isStamp(stored, path))
      .map((path) => ({ path, manager, declared: digestValue(valueAt(values, path)) }));
  });
  return [...changedAgain.map(({ path, manager, declared }) => ({ path, manager, declared })), ...taken];
}

/** Puts back each default that the write clears, and that a manifest spells out. The two agree, so neither needs to change. */
export function keepDeclaredDefaults(change: ObjectChange, records: readonly OverruledField[]): JsonObject {
  const { stored, object, type } = change;
  const defaults =
    stored['apiVersion'] === musterApiVersion ? clearedDefaults.get(asText(stored['kind'])) : undefined;
  const cleared = (defaults ?? []).filter(
    ({ path }) => valueAt(stored, path) !== undefined && valueAt(object, path) === undefined,
  );
  if (cleared.length === 0) return object;
  const declarations = listDeclarations(stored, type);
  const isSpelledOut = (path: FieldPath, value: unknown): boolean =>
    records.some((one) => isSamePath(one.path, path) && one.declared === digestValue(value)) ||
    declarations.some(({ values }) => valueAt(values, path) === value);
  return cleared
    .filter(({ path, value }) => isSpelledOut(path, value))
    .reduce((kept, { path, value }) => withValueAt(kept, path, value), object);
}

/** Admission writes this annotation, whatever a manifest says. */
function isStamp({ kind }: JsonObject, path: FieldPath): boolean {
  return kind === namespaces.kind && path.at(-1) === standbySinceAnnotation;
}
