import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Ajv, type ErrorObject } from 'ajv';
import fc from 'fast-check';
import type { OpenApiSchema } from '../../../../src/apiserver/schema/open-api-schema.ts';
import { toJsonSchema } from '../../../../src/apiserver/schema/to-json-schema.ts';
import { createValueValidator } from '../../../../src/apiserver/schema/value-validator.ts';

const names = fc.constantFrom('a', 'b/c', '~d', 'e f', 'toString');
const { schema: schemas } = fc.letrec<{ schema: OpenApiSchema }>((tie) => ({
  schema: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom<OpenApiSchema>(
      { type: 'string', minLength: 2 },
      { type: 'integer', maximum: 0, nullable: true },
      { type: 'string', enum: ['a'] },
    ),
    fc.record({ type: fc.constant('array'), items: tie('schema') }),
    fc.record({ anyOf: fc.array(tie('schema'), { minLength: 1, maxLength: 2 }) }),
    fc.record(
      {
        type: fc.constant('object'),
        properties: fc.dictionary(names, tie('schema'), { minKeys: 1 }),
        required: fc.uniqueArray(names, { maxLength: 1 }),
        additionalProperties: tie('schema'),
      },
      { requiredKeys: ['type', 'properties'] },
    ),
  ),
}));

/** Values with the schema's shape, so that errors are found deep inside. */
function valuesOf({ properties, items }: OpenApiSchema): fc.Arbitrary<unknown> {
  const any = fc.constantFrom<unknown>('a', 'aa', 0, 1, null, {}, [], { extra: 1 });
  if (items !== undefined) return fc.oneof(any, fc.array(valuesOf(items), { maxLength: 2 }));
  if (properties === undefined) return any;
  const parts = Object.fromEntries(Object.entries(properties).map(([name, part]) => [name, valuesOf(part)]));
  return fc.oneof(any, { arbitrary: fc.record(parts, { requiredKeys: [] }), weight: 5 });
}

describe('apiserver/schema/value-validator', () => {
  afterEach(() => mock.restoreAll());

  it('reports what ajv reports for the whole schema, in the same order', () => {
    const ajv = new Ajv({ allErrors: true, verbose: true, strict: false, ownProperties: true });
    const describeAll = (errors: readonly ErrorObject[]) =>
      errors.map(({ keyword, instancePath, schemaPath, params, data }) => ({
        keyword,
        instancePath,
        schemaPath,
        params,
        data,
      }));
    const cases = schemas.chain((schema) => fc.tuple(fc.constant(schema), fc.array(valuesOf(schema))));
    const property = fc.property(cases, ([schema, values]) => {
      const whole = ajv.compile(toJsonSchema(schema));
      const lazy = createValueValidator(schema);
      for (const value of values)
        assert.deepEqual(describeAll(lazy(value)), describeAll(whole(value) ? [] : (whole.errors ?? [])));
    });
    fc.assert(property, { seed: 49, numRuns: 200 });
  });

  it('treats an empty enum as no constraint', () => {
    assert.deepEqual(createValueValidator({ type: 'string', enum: [] })('any'), []);
  });

  it('compiles only the subschemas that a value uses, and a shared subschema only once', () => {
    const compiled = mock.method(Ajv.prototype, 'compile');
    const shared: OpenApiSchema = { type: 'integer', minimum: 7_001 };
    const first = createValueValidator({ properties: { shared, unused: { minimum: 7_002 } } });
    assert.equal(first({ shared: 7_000 }).length, 1);
    assert.equal(compiled.mock.callCount(), 2);
    assert.equal(createValueValidator({ properties: { other: shared } })({ other: 7_000 }).length, 1);
    assert.equal(compiled.mock.callCount(), 3);
  });
});
