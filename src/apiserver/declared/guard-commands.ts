// A command that one of Muster's syncs would undo is refused. Muster cannot know whether another tool will apply its manifest
// again, so that causes only a Warning. Clients such as kubectl are never refused, because they are the way to override Git.
import { directoryManager, gitManager } from '../../api/declared/declaring-managers.ts';
import { formatFieldPath, overlaps, type FieldPath } from '../../api/declared/field-path.ts';
import { describeEdit, overruledAnnotation, type OverruledField } from '../../api/declared/overruled.ts';
import { declaredElsewhereCause } from '../../api/declared/refusals.ts';
import { musterGroup } from '../../api/meta.ts';
import { apiError } from '../../api/api-error.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import type { StoreView } from '../admission/store-view.ts';
import type { FieldType } from '../managed-fields/typed/field-type.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { isSecret, listDeclarations } from './declarations.ts';
import { findManifestConflicts, type ManifestConflict } from './find-conflicts.ts';
import { findReverter, type Reverter } from './find-reverter.ts';
import { findListedWrite } from './record.ts';
import { listChangedPaths, listDeclarableParts, type ObjectChange } from './taken-fields.ts';

export interface Guard {
  readonly view: StoreView;
  readonly role: 'command' | 'user';
  readonly warnings: Set<string>;
  /** Set if an Operation will make the edit, which then overrules the manifest unless it is refused now. */
  readonly isForOperation?: boolean;
}

const maxEdits = 10;

/** Throws if the edit is refused. Returns the conflicts in which the command overrules the manifest. */
export function guardEdit(
  guard: Guard,
  change: ObjectChange,
  records: readonly OverruledField[],
): readonly ManifestConflict[] {
  const { view, role, warnings } = guard;
  const { stored, object } = change;
  const lasting: ManifestConflict[] = [];
  for (const [manager, all] of Map.groupBy(findManifestConflicts(change, records), (one) => one.manager)) {
    const reverter = findConcernedReverter(guard, stored, manager);
    if (reverter === undefined || suspendsItself(object, reverter)) continue;
    const lasts = ({ path }: ManifestConflict): boolean => {
      if (guard.isForOperation === true) return role !== 'command' || reverter.sync === undefined;
      const entry = role === 'command' ? findListedWrite(view, { writer: role, object, path }) : undefined;
      return entry !== undefined && (entry.overrulesGit === true || reverter.sync === undefined);
    };
    const fields = all
      .map(({ path }) => formatFieldPath(path))
      .slice(0, maxEdits)
      .join(', ');
    const edit = describeEdits(change, all);
    lasting.push(...all.filter(lasts));
    if (all.every(lasts))
      warnings.add(
        `${reverter.name} declares another ${fields}, and is overruled; to agree, ${edit} in its manifest`,
      );
    else refuseOrWarn(guard, stored, { reverter, edit, declares: `${fields} of ` });
  }
  return lasting;
}

/** A repository may declare itself. Once it is suspended, it reverts nothing. */
function suspendsItself(object: JsonObject, reverter: Reverter): boolean {
  const { namespace = '', name } = metadataOf(object);
  return (
    reverter.name === `${asText(object['kind'])} ${namespace}/${name}` &&
    valueAt(object, ['spec', 'suspend']) === true
  );
}

export interface Deletion {
  readonly stored: JsonObject;
  readonly type: FieldType;
  /** The edit of the manifests that has the same effect, if that is not just to remove the object. */
  readonly edit?: string;
  /** The object that replaces it. */
  readonly successor?: JsonObject | undefined;
  /** Set if Muster deletes the object on request, so that it is not created again. */
  readonly isRequest?: boolean;
}

/** Throws if the deletion, or the request that leads to it, is refused. */
export function guardDeletion(guard: Guard, deletion: Deletion): void {
  const { stored, type, successor, isRequest = false } = deletion;
  if (metadataOf(stored).deletionTimestamp !== undefined) return;
  for (const { manager, values } of listDeclarations(stored, type)) {
    const reverter = findConcernedReverter(guard, stored, manager);
    if (reverter === undefined) continue;
    const { edit = 'remove the object, and repeat this command if it is not pruned' } = deletion;
    // A new object gets only what its manifest has, so the edit includes the settings that were made by hand.
    const more =
      successor &&
      describeEdits({ stored: { spec: values['spec'] }, object: { spec: successor['spec'] }, type }, []);
    if (isRequest && (guard.role !== 'command' || reverter.sync === undefined))
      guard.warnings.add(
        `${reverter.name} declares ${describeObject(stored)}, which will be gone; update its manifest`,
      );
    else
      refuseOrWarn(guard, stored, {
        reverter,
        edit: more === undefined ? edit : `${edit} and ${more}`,
        declares: '',
      });
  }
}

/** Edits beside another tool's manifest are everyday use of kubectl, and get no Warning. */
function findConcernedReverter(
  { view, role }: Guard,
  stored: JsonObject,
  manager: string,
): Reverter | undefined {
  const isOurs = manager === gitManager || manager === directoryManager;
  return role === 'command' || isOurs ? findReverter(view, stored, manager) : undefined;
}

interface Undoing {
  readonly reverter: Reverter;
  readonly edit: string;
  /** Precedes the object's name. */
  readonly declares: string;
}

function refuseOrWarn(
  { role, warnings }: Guard,
  stored: JsonObject,
  { reverter, edit, declares }: Undoing,
): void {
  const { name, when, sync } = reverter;
  const fact = `${name} declares ${declares}${describeObject(stored)}`;
  if (role !== 'command' || sync === undefined) {
    warnings.add(`${fact}, and undoes this ${when}`);
    return;
  }
  const remedy = `in ${sync.file}, ${edit}${sync.pause === undefined ? '' : `; or ${sync.pause}`}`;
  const message = `nothing was changed: ${fact}, and would undo this; ${remedy}`;
  throw apiError('Forbidden', message, { causes: [{ reason: declaredElsewhereCause, message: remedy }] });
}

/** Covers the undeclared fields of the write too, but not the marks with which a command steers one run. */
function describeEdits({ stored, object }: ObjectChange, conflicts: readonly ManifestConflict[]): string {
  const isMark = ([, , key = '']: FieldPath): boolean => key.startsWith(`${musterGroup}/`);
  const paths = listDeclarableParts(stored, object)
    .flatMap((part) => listChangedPaths(valueAt(stored, part), valueAt(object, part), part))
    .filter((path) => path.at(-1) !== overruledAnnotation)
    .filter((path) => !isMark(path) || conflicts.some((one) => overlaps(one.path, path)));
  const edits = paths
    .slice(0, maxEdits)
    .map((path) => describeEdit(path, valueAt(object, path), { showsValue: !isSecret(object) }));
  return [...edits, ...(paths.length > maxEdits ? [`${paths.length - maxEdits} more`] : [])].join(' and ');
}

export function describeObject(object: JsonObject): string {
  return `${asText(object['kind'])} ${metadataOf(object).name}`;
}
