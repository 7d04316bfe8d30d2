import { referenceFields } from '../../../src/api/generated/references.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { OpenApiSchema } from '../../../src/apiserver/schema/open-api-schema.ts';
import { valueAt } from '../../../src/base/json-object.ts';

export interface SpecEdit {
  readonly path: readonly string[];
  readonly value: unknown;
}

/**
 * Derives edits from a kind's schema: another value for each simple field of its spec, and a missing target for each reference.
 * The API server may refuse any of them.
 */
export function listSpecEdits(object: KubernetesObject, schema: OpenApiSchema): readonly SpecEdit[] {
  const simple = Object.entries(schema.properties?.['spec']?.properties ?? {}).flatMap(([name, field]) => {
    const value = chooseValue(name, field, valueAt(object, ['spec', name]));
    return value === undefined ? [] : { path: ['spec', name], value };
  });
  const missing = (referenceFields[object.kind] ?? []).flatMap(({ path }) => {
    const isList = path.at(-1) === '*';
    const own = isList ? path.slice(0, -1) : path;
    return own[0] !== 'spec' || own.includes('*') ? [] : { path: own, value: isList ? ['absent'] : 'absent' };
  });
  // The most harmless edit comes first.
  return [
    ...simple.toSorted((a, b) => Number(b.value === 'edited') - Number(a.value === 'edited')),
    ...missing,
  ];
}

function chooseValue(name: string, field: OpenApiSchema, present: unknown): unknown {
  if (name === 'description') return 'edited';
  // It would delete a stopped instance.
  if (name === 'ephemeral') return undefined;
  if (field.enum !== undefined) return field.enum.find((value) => value !== present);
  if (field.type === 'boolean') return present !== true;
  if (field.type !== 'integer') return undefined;
  // A large value, because a short lifetime would delete the object.
  return typeof present === 'number'
    ? present + 1
    : Math.min(field.maximum ?? 600, Math.max(600, field.minimum ?? 0));
}

/** Returns the merge patch that makes the edit, and the one that undoes it. */
export function buildPatches(object: KubernetesObject, { path, value }: SpecEdit): readonly [object, object] {
  const nest = (steps: readonly string[], leaf: unknown) =>
    steps.reduceRight((inner, step) => ({ [step]: inner }), leaf) as object;
  const firstNew = path.findIndex((_, at) => valueAt(object, path.slice(0, at + 1)) === undefined);
  const undo =
    firstNew < 1 ? nest(path, valueAt(object, path) ?? null) : nest(path.slice(0, firstNew + 1), null);
  return [nest(path, value), undo];
}
