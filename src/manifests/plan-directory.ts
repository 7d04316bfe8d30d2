import type { KubernetesObject } from '../api/meta.ts';
import type { Inventory } from './inventory.ts';
import { compareByDependency, describeRef, formatRef, refOf, type ObjectRef } from './object-ref.ts';
import { ensureSpace, parseManifest, type ManifestObject, type BodyQuota } from './parse-manifest.ts';
import type { ManifestText } from './read-directory.ts';

export interface DesiredObject {
  readonly file: string;
  readonly line: number;
  readonly object: KubernetesObject;
}

export interface FileProblem {
  readonly file: string;
  readonly line?: number;
  readonly problem: string;
}

export interface ParsedFile {
  readonly file: string;
  readonly objects: readonly ManifestObject[];
}

export interface DirectoryPlan {
  /** In apply order. */
  readonly apply: readonly DesiredObject[];
  /** In deletion order. */
  readonly prune: readonly ObjectRef[];
  readonly problems: readonly FileProblem[];
  /** The directory's new inventory. */
  readonly inventory: Inventory;
}

/** Completes what a file leaves to the kind: the default namespace, or none. */
export type CompleteObject = (object: KubernetesObject) => KubernetesObject;

/**
 * Compares the files with what they were last time. What a broken file held before stays as it is: its objects are
 * neither changed nor pruned until the file can be read again.
 */
export function planDirectory(
  files: readonly (FileProblem | ManifestText | ParsedFile)[],
  before: Inventory,
  complete: CompleteObject,
): DirectoryPlan {
  const apply: DesiredObject[] = [];
  const problems: FileProblem[] = [];
  const inventory = new Map<string, readonly ObjectRef[]>();
  const owners = new Map<string, string>();
  const capacity = ensureSpace(files.reduce((sum, file) => sum + ('text' in file ? file.text.length : 0), 0));

  for (const file of files) {
    const { objects, problem } = readObjects(file, capacity);
    if (problem !== undefined) {
      problems.push(problem);
      const kept = before.get(file.file) ?? [];
      inventory.set(file.file, kept);
      for (const ref of kept) owners.set(formatRef(ref), file.file);
      continue;
    }
    const refs: ObjectRef[] = [];
    for (const { object: written, line } of objects) {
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
      apply.push({ file: file.file, line, object });
    }
    if (refs.length > 0) inventory.set(file.file, refs);
  }

  return {
    apply: apply.toSorted((left, right) => compareByDependency(refOf(left.object), refOf(right.object))),
    prune: listVanished(before, owners),
    problems,
    inventory,
  };
}

/** What the inventory has and the files have no more, by `formatRef`, in the order in which it is to be deleted. */
export function listVanished(before: Inventory, present: Pick<ReadonlySet<string>, 'has'>): ObjectRef[] {
  const refs = new Map([...before.values()].flat().map((ref) => [formatRef(ref), ref]));
  return [...refs]
    .filter(([key]) => !present.has(key))
    .map(([, ref]) => ref)
    .toSorted((left, right) => compareByDependency(right, left));
}

/** For people: `web.yaml:12: …`. */
export function describeProblem({ file, line, problem }: FileProblem): string {
  return `${line === undefined ? file : `${file}:${line}`}: ${problem}`;
}

function readObjects(file: FileProblem | ManifestText | ParsedFile, capacity: BodyQuota) {
  if ('objects' in file) return { objects: file.objects, problem: undefined };
  if ('problem' in file) return { objects: [], problem: file };
  const parsed = parseManifest(file.text, capacity);
  if (parsed.problem === undefined) return { objects: parsed.objects, problem: undefined };
  const { problem, line } = parsed;
  return { objects: [], problem: { file: file.file, line, problem } };
}
