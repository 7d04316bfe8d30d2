import type { StatusCause } from '../../../api/api-error.ts';
import { findMeasure, quotaResourceNames } from '../../quota/quota-resource.ts';
import { fieldCause } from '../field-cause.ts';
import { asObject, isJsonObject } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkQuantity, quantityMap, withTextQuantities } from './quantities.ts';
import { field, resourceSchema } from './schema-parts.ts';

export const resourceQuotaKind = builtInKind({
  kind: 'ResourceQuota',
  shortNames: ['quota'],
  statusSubresource: true,
  schema: resourceSchema('Limits what a namespace may hold; a write that would go beyond it is refused.', {
    spec: field.object('The limits.', {
      hard: quantityMap(
        'The most that there may be, by resource: "count/instances.muster.dev" and the like for objects of a kind ' +
          '("configmaps" and "secrets" for short), "cpu" and "memory" for what all instances together are allowed, ' +
          '"requests.storage" for the sizes of root disks and volumes, "muster.dev/image-bytes" for the size of image ' +
          'files, "muster.dev/addresses" for NICs, "muster.dev/object-bytes" for the stored size of all objects.',
      ),
      scopes: field.texts('Not served: a quota here counts all objects.'),
      scopeSelector: field.any('Not served: a quota here counts all objects.'),
    }),
    status: field.object('What is used.', {
      hard: quantityMap('The limits that are enforced.'),
      used: quantityMap('How much there is, by resource.'),
    }),
  }),
  prepare(object) {
    const { spec } = object;
    return isJsonObject(spec) ? { ...object, spec: withTextQuantities(spec, ['hard']) } : object;
  },
  *validateMore({ spec }) {
    const { hard, scopes, scopeSelector } = asObject(spec);
    for (const [name, value] of Object.entries({ scopes, scopeSelector })) {
      if (value === undefined || value === null) continue;
      yield fieldCause.forbidden(`spec.${name}`, 'a quota here counts all objects');
    }
    for (const [name, value] of Object.entries(asObject(hard))) yield* checkEntry(name, value);
  },
});

function checkEntry(name: string, value: unknown): StatusCause[] {
  const path = `spec.hard[${name}]`;
  const measure = findMeasure(name);
  if (measure === undefined) return [fieldCause.notSupported(path, name, quotaResourceNames)];
  return checkQuantity(value, path, measure.kind !== 'cpu');
}
