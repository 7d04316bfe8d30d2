import type { StatusCause } from '../../../api/api-error.ts';
import { findQuotaMeasure, quotaResourceNames } from '../../quota/quota-resource.ts';
import { fieldCause } from '../field-cause.ts';
import { asObject, isJsonObject } from '../../../base/json-object.ts';
import { builtInKind } from './built-in-kind.ts';
import { checkQuantity, quantityMap, withTextQuantities } from './quantities.ts';
import { field, resourceSchema } from './schema-parts.ts';

export const resourceQuotaKind = builtInKind({
  kind: 'ResourceQuota',
  shortNames: ['quota'],
  statusSubresource: true,
  schema: resourceSchema(
    'Limits the total resources of a namespace; a write that would exceed a limit is refused.',
    {
      spec: field.object('The limits.', {
        hard: quantityMap(
          'The limit for each resource: "count/instances.muster.dev" and the like for objects of a kind ' +
            '("configmaps" and "secrets" for short), "cpu" and "memory" for the sum of all instance limits, ' +
            '"requests.storage" for the sizes of root disks and volumes, "muster.dev/image-bytes" for the ' +
            'size of image files, "muster.dev/addresses" for NICs, "muster.dev/containers" and ' +
            '"muster.dev/virtual-machines" for instances of one type, "muster.dev/processes" for the sum of the ' +
            'process limits of containers, "muster.dev/object-bytes" for the stored ' +
            'size of all objects.',
        ),
        scopes: field.texts('Not supported: a quota counts all objects.'),
        scopeSelector: field.any('Not supported: a quota counts all objects.'),
      }),
      status: field.object('The enforced limits and current usage.', {
        hard: quantityMap('The limits that are enforced.'),
        used: quantityMap('Current usage of each resource.'),
      }),
    },
  ),
  prepare(object) {
    const { spec } = object;
    return isJsonObject(spec) ? { ...object, spec: withTextQuantities(spec, ['hard']) } : object;
  },
  *validateMore({ spec }) {
    const { hard, scopes, scopeSelector } = asObject(spec);
    for (const [name, value] of Object.entries({ scopes, scopeSelector })) {
      if (value === undefined || value === null) continue;
      yield fieldCause.forbidden(`spec.${name}`, 'quota scopes are not supported');
    }
    for (const [name, value] of Object.entries(asObject(hard))) yield* checkEntry(name, value);
  },
});

function checkEntry(name: string, value: unknown): StatusCause[] {
  const path = `spec.hard[${name}]`;
  const measure = findQuotaMeasure(name);
  if (measure === undefined) return [fieldCause.notSupported(path, name, quotaResourceNames)];
  return checkQuantity(value, path, measure.kind !== 'cpu');
}
