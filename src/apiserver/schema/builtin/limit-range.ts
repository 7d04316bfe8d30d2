import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject, isJsonObject } from '../../../base/json-object.ts';
import { parseQuantity } from '../../../api/formats/parse-quantity.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkQuantity, quantityMap, withTextQuantities } from './quantities.ts';
import { field, resourceSchema } from './schema-parts.ts';

/** The fields of a limit, whose values must ascend in this order. */
const bounds = ['min', 'defaultRequest', 'default', 'max'] as const;
const resources = ['cpu', 'memory'];

export const limitRangeKind = builtInKind({
  kind: 'LimitRange',
  shortNames: ['limits'],
  schema: resourceSchema(
    'Sets the minimum, maximum and default resources of each instance in the namespace.',
    {
      spec: field.object('The limits.', {
        limits: field.list(
          'The limits, one entry for each type.',
          field.object('Limits for one type of resource consumer.', {
            'type!': field.text('Always Container, which means each Instance.'),
            max: quantityMap('Maximum cpu and memory.'),
            min: quantityMap('Minimum cpu and memory.'),
            default: quantityMap('Default limits of a new instance; defaults to max.'),
            defaultRequest: quantityMap(
              'Used if default is not set: an Instance does not separate requests from limits.',
            ),
            maxLimitRequestRatio: quantityMap(
              'Not supported: an Instance does not separate requests from limits.',
            ),
          }),
        ),
      }),
    },
  ),
  prepare(object) {
    const { spec } = object;
    if (!isJsonObject(spec) || !Array.isArray(spec['limits'])) return object;
    const limits = spec['limits'].map((item: unknown) =>
      isJsonObject(item) ? withTextQuantities(item, bounds) : item,
    );
    return { ...object, spec: { ...spec, limits } };
  },
  *validateMore({ spec }) {
    const { limits } = asObject(spec);
    for (const [index, item] of (Array.isArray(limits) ? limits : []).entries()) {
      yield* checkItem(asObject(item), `spec.limits[${index}]`);
    }
  },
});

function* checkItem(item: JsonObject, path: string): Generator<StatusCause> {
  const { type, maxLimitRequestRatio } = item;
  if (type !== 'Container') {
    yield fieldCause.notSupported(`${path}.type`, type, ['Container']);
    return;
  }
  if (Object.keys(asObject(maxLimitRequestRatio)).length > 0) {
    yield fieldCause.forbidden(
      `${path}.maxLimitRequestRatio`,
      'an Instance does not separate requests from limits',
    );
  }
  const malformed = bounds.flatMap((bound) => checkBound(asObject(item[bound]), `${path}.${bound}`));
  yield* malformed;
  if (malformed.length === 0) yield* checkOrder(item, path);
}

function checkBound(quantities: JsonObject, path: string): StatusCause[] {
  return Object.entries(quantities).flatMap(([name, value]) => {
    const place = `${path}[${name}]`;
    if (!resources.includes(name)) return [fieldCause.notSupported(place, name, resources)];
    return checkQuantity(value, place, true);
  });
}

/** Checks that the bounds are in order, so that a new instance's defaults are within the range. */
function* checkOrder(item: JsonObject, path: string): Generator<StatusCause> {
  for (const name of resources) {
    const given = bounds.flatMap((bound) => {
      const text = asObject(item[bound])[name];
      return typeof text === 'string' ? [{ bound, text, nanos: parseQuantity(text) ?? 0n }] : [];
    });
    for (const [index, { bound, text, nanos }] of given.entries()) {
      const next = given[index + 1];
      if (next === undefined || nanos <= next.nanos) continue;
      yield fieldCause.invalid(`${path}.${bound}[${name}]`, text, `is more than ${next.bound}`);
    }
  }
}
