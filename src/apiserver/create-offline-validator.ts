import { isApiError, type StatusCause } from '../api/api-error.ts';
import type { JsonObject } from '../base/json-object.ts';
import { objectRules } from './admission/admit.ts';
import { asDefinition, kindsOfDefinition } from './registry/definition-kinds.ts';
import { metadataOf } from './registry/metadata-of.ts';
import { builtInKinds } from './schema/builtin/built-in-kinds.ts';
import { fieldCause } from './schema/field-cause.ts';
import { compileKindSchema } from './schema/kind-schema.ts';

/** Returns a function that applies the checks of a write that need no cluster: the schema, its rules, and `objectRules`. */
export function createOfflineValidator(
  definitions: readonly JsonObject[],
): (object: JsonObject, stored?: JsonObject) => readonly StatusCause[] {
  const all = [...definitions.flatMap((one) => kindsOfDefinition(asDefinition(one))), ...builtInKinds];
  const kinds = all.map((served) => ({ served, schema: compileKindSchema(served) }));
  return (given, before) => {
    const kind = kinds.find(({ served }) => served.kind === given['kind']);
    if (kind === undefined) return [fieldCause.forbidden('kind', 'is not known')];
    const { schema } = kind;
    const { object: pruned, unknownFields } = schema.prune(given);
    const object = schema.applyDefaults(pruned);
    const stored = before && schema.applyDefaults(before);
    const causes = [
      ...unknownFields.map((field) => fieldCause.forbidden(field, 'unknown field')),
      ...schema.validate(object, stored),
    ];
    if (causes.length > 0) return causes;
    try {
      for (const rule of objectRules)
        rule({ kind, object, place: metadataOf(object), ...(stored && { stored }) });
      return [];
    } catch (error) {
      if (!isApiError(error)) throw error;
      return error.status.details?.causes ?? [fieldCause.forbidden('spec', error.message)];
    }
  };
}
