import { formatFieldPath } from '../../api/declared/field-path.ts';
import type { OverruledField } from '../../api/declared/overruled.ts';
import type { OwnWriter } from '../../api/declared/own-write.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { digestValue } from './declarations.ts';
import { findManifestConflicts, type ManifestConflict } from './find-conflicts.ts';
import { findListedWrite, holds, readRecords, withRecords, type NamespaceReader } from './record.ts';
import type { ObjectChange } from './taken-fields.ts';

export interface RecordedDecisions {
  readonly object: JsonObject;
  /** Describes each declared field that the write changes, although `src/api/declared/writes.yaml` does not list it. */
  readonly unlisted: readonly string[];
}

/** Returns the object of one of Muster's own writes, with a record of each declared field that it overrules. */
export function recordDecisions(
  view: NamespaceReader,
  writer: OwnWriter,
  change: ObjectChange,
): RecordedDecisions {
  const { stored, object } = change;
  const before = readRecords(view, stored);
  const conflicts = findManifestConflicts(change, before);
  const unlisted = conflicts
    .filter(({ path }) => findListedWrite(view, { writer, object, path }) === undefined)
    .map(
      ({ path, manager }) =>
        `${writer} wrote ${asText(object['kind'])} ${formatFieldPath(path)} of ${manager}`,
    );
  return { object: withDecisions(view, { writer, object, before, conflicts }), unlisted };
}

interface Decisions {
  readonly writer: OwnWriter;
  readonly object: JsonObject;
  readonly before: readonly OverruledField[];
  readonly conflicts: readonly ManifestConflict[];
}

/** A write that is missing from the list lasts too, because undoing it is the greater risk. */
export function withDecisions(
  view: NamespaceReader,
  { writer, object, before, conflicts }: Decisions,
): JsonObject {
  const added = conflicts.flatMap(({ path, manager, declared }): OverruledField[] => {
    const { cause = 'Unlisted', repeat } = findListedWrite(view, { writer, object, path }) ?? {};
    return repeat === 'applies'
      ? []
      : [{ path, manager, declared, live: digestValue(valueAt(object, path)), cause }];
  });
  return withRecords(object, [...before.filter((record) => holds(view, record, object)), ...added]);
}
