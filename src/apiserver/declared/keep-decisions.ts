import { clientSideManager } from '../../api/declared/declaring-managers.ts';
import { isSamePath, withValueAt, type FieldPath } from '../../api/declared/field-path.ts';
import { findOwnWrite, type OverruledField } from '../../api/declared/overruled.ts';
import { transfers } from '../../api/generated/resources.ts';
import { musterApiVersion } from '../../api/meta.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import type { FieldType } from '../managed-fields/typed/field-type.ts';
import { digestValue, listDeclarations, readClientSideManifest, withStoredData } from './declarations.ts';
import { isInStandby, readRecords, type NamespaceReader } from './record.ts';

export interface AppliedManifest {
  readonly manager: string;
  readonly isHelmPatch: boolean;
  readonly stored: JsonObject;
  /** The applied configuration, or the result of a client-side apply. */
  readonly input: JsonObject;
  readonly type: FieldType;
}

export interface KeptDecisions {
  /** With Muster's values in place of those that it has overruled. */
  readonly input: JsonObject;
  /** The records after this apply. */
  readonly records: readonly OverruledField[];
  /** Those of them that this manifest has repeated. */
  readonly repeated: readonly OverruledField[];
}

const originalRequest = 'OriginalRequest';

/**
 * Replaces each value that a manifest repeats, although Muster has overruled it, by the live value. The applier then owns
 * that value, so it neither conflicts with Muster nor removes the field.
 */
export function keepDecisions(view: NamespaceReader, applied: AppliedManifest): KeptDecisions {
  const { manager, isHelmPatch, stored, input, type } = applied;
  const known = readRecords(view, stored);
  const requests = listRequestFields(view, stored);
  if (known.length + requests.length === 0) return { input, records: [], repeated: [] };
  const sent =
    (manager === clientSideManager ? readClientSideManifest(input) : undefined) ?? withStoredData(input);
  const earlier = listDeclarations(stored, type).find((one) => one.manager === manager)?.values;
  const repeated: OverruledField[] = [];
  const add = (path: FieldPath, cause: string): void => {
    const [declared = '', live = ''] = [sent, stored].map((one) => digestValue(valueAt(one, path)));
    if (declared !== live && !repeated.some((one) => isSamePath(one.path, path)))
      repeated.push({ path, manager, declared, live, cause });
  };
  for (const record of known) {
    // A tool that applies this field for the first time may have the same outdated manifest.
    const isConcerned = record.manager === manager || valueAt(earlier, record.path) === undefined;
    if (isConcerned && record.declared === digestValue(valueAt(sent, record.path)))
      add(record.path, record.cause);
  }
  if (isInStandby(view, stored) || earlier === undefined)
    for (const path of requests) if (valueAt(sent, path) !== undefined) add(path, originalRequest);
  // Helm 3 sends only what differs, so the live value does not show that its manifest has changed.
  const stays = (record: OverruledField): boolean =>
    record.manager !== manager || (isHelmPatch && record.live === digestValue(valueAt(sent, record.path)));
  const same = (record: OverruledField): OverruledField | undefined =>
    repeated.find(({ path }) => record.manager === manager && isSamePath(path, record.path));
  // The order is kept, because a repeated apply must not change the annotation.
  const carried = known.flatMap((record) => same(record) ?? (stays(record) ? record : []));
  return {
    input: repeated.reduce(
      (object, { path }) => withValueAt(withStoredData(object), path, valueAt(stored, path)),
      input,
    ),
    records: [...new Set([...carried, ...repeated])],
    repeated,
  };
}

/**
 * Returns the one-time requests of a replica or a moved object. Its original has carried them out, and here they would
 * erase the disk that a Transfer has brought.
 */
function listRequestFields(view: NamespaceReader, stored: JsonObject): readonly FieldPath[] {
  const paths =
    stored['apiVersion'] === musterApiVersion && findOwnWrite(originalRequest)?.paths[asText(stored['kind'])];
  if (paths === false || paths === undefined) return [];
  const isReplica = valueAt(stored, ['spec', 'from', 'kind']) === transfers.kind;
  return isReplica || isInStandby(view, stored) ? paths : [];
}
