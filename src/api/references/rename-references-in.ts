import type { InstanceSet } from '../generated/instance-set.ts';
import { embeddedObjects } from '../generated/references.ts';
import type { KubernetesObject } from '../meta.ts';
import { keepTemplateHashes } from '../instance/instance-set.ts';
import type { Resource } from '../resource.ts';
import {
  listReferringKinds,
  mapReferences,
  mapStringsAtPath,
  type ReferenceTarget,
  refersTo,
  resourceOfKind,
} from './find-references.ts';

export interface Rename {
  readonly from: ReferenceTarget;
  readonly to: string;
}

/** Returns the kinds whose objects may have to follow the rename of an object of this kind. */
export function listKindsAffectedByRename(kind: string): readonly Resource<KubernetesObject>[] {
  const direct = listReferringKinds(kind, ({ rename }) => rename === 'follow');
  return [...new Set([...direct, ...Object.keys(embeddedObjects).map(resourceOfKind)])];
}

/** Gives the references that follow a rename the new name. Returns the same object if none has the old one. */
export function renameReferencesIn<T extends KubernetesObject>(
  object: T,
  rename: Rename,
  part?: 'spec' | 'status',
): T {
  const renamed = renameFields(object, rename, part);
  if (part === 'status') return renamed;
  if (isSet(object)) {
    const whole = renameFields(object, rename);
    return whole === object ? object : { ...renamed, metadata: keepTemplateHashes(object, whole) };
  }
  const path = embeddedObjects[object.kind];
  if (path === undefined) return renamed;
  return mapStringsAtPath(renamed, path, (text) => {
    const inner = JSON.parse(text) as KubernetesObject; // a member wrote it from a valid object
    const after = renameFields(inner, rename);
    return after === inner ? text : JSON.stringify(after);
  }) as T; // only a text has changed
}

function renameFields<T extends KubernetesObject>(object: T, { from, to }: Rename, part?: string): T {
  return mapReferences(
    object,
    ({ kinds, path, rename }) =>
      rename === 'follow' && kinds.includes(from.kind) && (part ?? path[0]) === path[0],
    (reference, value) => (refersTo(reference, from) ? to : value),
  );
}

function isSet(object: KubernetesObject): object is InstanceSet {
  return object.kind === 'InstanceSet';
}
