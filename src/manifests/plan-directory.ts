import type { KubernetesObject } from '../api/meta.ts';
import type { Diagnostic } from '../documents/document-error.ts';
import { listDroppedKeys } from './explain-keys.ts';
import type { Inventory } from './inventory.ts';
import { compareByDependency, describeRef, formatRef, refOf, type ObjectRef } from './object-ref.ts';
import type { ManifestObject, ParsedFile } from './parse-manifest.ts';

export interface DesiredObject extends ManifestObject {
  readonly file: string;
}

export interface DirectoryPlan {
  /** The objects to apply, in order. */
  readonly apply: readonly DesiredObject[];
  /** The objects to delete, in order. */
  readonly prune: readonly ObjectRef[];
  readonly problems: readonly Diagnostic[];
  readonly warnings: readonly Diagnostic[];
  /** The directory's new inventory. */
  readonly inventory: Inventory;
}

/** Adds the default namespace or removes the namespace, as the object's kind requires. */
export type NormalizeNamespace = (object: KubernetesObject) => KubernetesObject;

/**
 * Compares the files with the previous inventory. The objects of a broken file are neither changed nor pruned until the file
 * can be read again.
 */
export function planDirectory(
  files: readonly (ParsedFile | Diagnostic)[],
  before: Inventory,
  complete: NormalizeNamespace,
): DirectoryPlan {
  const apply: DesiredObject[] = [];
  const problems: Diagnostic[] = [];
  const inventory = new Map<string, readonly ObjectRef[]>();
  const owners = new Map<string, string>();
  const warnings: Diagnostic[] = [];
  for (const file of files) {
    const found = listProblems(file, complete);
    if ('problem' in file || found.length > 0) {
      problems.push(...found);
      const kept = before.get(file.file) ?? [];
      inventory.set(file.file, kept);
      for (const ref of kept) owners.set(formatRef(ref), file.file);
      continue;
    }
    const refs: ObjectRef[] = [];
    warnings.push(...file.warnings);
    for (const { object: written, line, unknownKeys } of file.objects) {
      const object = complete(written);
      const ref = refOf(object);
      const owner = owners.get(formatRef(ref));
      if (owner !== undefined) {
        const text = `${describeRef(ref)} is already in ${owner}; this duplicate is skipped`;
        problems.push({ file: file.file, line, problem: text });
        continue;
      }
      owners.set(formatRef(ref), file.file);
      refs.push(ref);
      apply.push({ file: file.file, line, object, unknownKeys });
    }
    if (refs.length > 0) inventory.set(file.file, refs);
  }

  return {
    apply: apply.toSorted((left, right) => compareByDependency(refOf(left.object), refOf(right.object))),
    prune: listRemovedObjects(before, owners),
    problems,
    warnings,
    inventory,
  };
}

/** An unknown key in `metadata` fails its whole file: with a misspelled `namespace`, the object that was meant would be pruned. */
function listProblems(file: ParsedFile | Diagnostic, complete: NormalizeNamespace): readonly Diagnostic[] {
  if ('problem' in file) return [file];
  return file.objects.flatMap(({ object, unknownKeys }) =>
    unknownKeys.length === 0 ? [] : listDroppedKeys({ object: complete(object), unknownKeys }),
  );
}

/** Returns the inventory's objects that no file has any more, in deletion order. `present` is keyed by `formatRef`. */
export function listRemovedObjects(
  before: Inventory,
  present: Pick<ReadonlySet<string>, 'has'>,
): ObjectRef[] {
  const refs = new Map([...before.values()].flat().map((ref) => [formatRef(ref), ref]));
  return [...refs]
    .filter(([key]) => !present.has(key))
    .map(([, ref]) => ref)
    .toSorted((left, right) => compareByDependency(right, left));
}
