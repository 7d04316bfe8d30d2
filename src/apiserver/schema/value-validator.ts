import type { ErrorObject } from 'ajv';
import { type JsonObject, listValues } from '../../base/json-object.ts';
import { compileLazily } from './compile-lazily.ts';
import { roundBigIntegers } from './exact-integers.ts';
import type { OpenApiSchema } from './open-api-schema.ts';
import { toJsonSchema } from './to-json-schema.ts';

export type ValueValidator = (value: unknown) => readonly ErrorObject[];

/** Compiles lazily, so that a server with many kinds does not pay for those that are never written. */
export function createValueValidator(schema: OpenApiSchema): ValueValidator {
  const compiled: { everyProblem?: ValueValidator; firstProblem?: ValueValidator } = {};
  // 64-bit limits and defaults are bigints in a decoded schema.
  const compile = (allErrors: boolean): ValueValidator =>
    compileLazily(roundBigIntegers(toJsonSchema(schema)) as JsonObject, allErrors);
  return (value) => {
    const validate = isLarge(value)
      ? (compiled.firstProblem ??= compile(false))
      : (compiled.everyProblem ??= compile(true));
    return validate(value);
  };
}

/**
 * Above this size only the first error is reported, or a million invalid items would yield a million errors of several
 * hundred bytes.
 */
const maxNodesForEveryProblem = 20_000;

function isLarge(root: unknown): boolean {
  const waiting = [root];
  for (let count = 0; count <= maxNodesForEveryProblem; count += 1) {
    const value = waiting.pop();
    if (typeof value === 'object' && value !== null) {
      for (const member of listValues(value)) waiting.push(member);
    }
    if (waiting.length === 0) return false;
  }
  return true;
}
