import { withRestrictionDefaults } from '../../src/api/access/restriction.ts';
import { limitRanges, resourceQuotas } from '../../src/api/builtin.ts';
import { restrictions } from '../../src/api/generated/resources.ts';
import type { RestrictionSpec } from '../../src/api/generated/restriction.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { asObject, asText, valueAt } from '../../src/base/json-object.ts';
import { listObjects } from './objects.ts';
import { may } from './rights.ts';

type Amounts = Partial<Record<'cpu' | 'memory', string | undefined>>;

export interface Limits {
  readonly quotas: readonly KubernetesObject[];
  /** What an instance gets if it sets no limit. */
  readonly defaults: Amounts;
  readonly maxima: Amounts;
  /** One for each Restriction. All of them apply. */
  readonly allowed: readonly RestrictionSpec[];
}

/** Returns the quotas, defaults and restrictions of a namespace, as far as the user may read them. */
export function readLimits(namespace: string | undefined): Limits {
  if (namespace === undefined) return { quotas: [], defaults: {}, maxima: {}, allowed: [] };
  const ranges = listObjects(limitRanges, namespace)
    .items.flatMap((one) => valueAt(one, ['spec', 'limits']) ?? [])
    .map(asObject)
    .filter(({ type }) => type === 'Container');
  const read = (...fields: readonly string[]): Amounts => {
    const find = (name: string): string | undefined =>
      ranges
        .flatMap((range) => fields.map((field) => asText(valueAt(range, [field, name]))))
        .find((text) => text !== '');
    return { cpu: find('cpu'), memory: find('memory') };
  };
  return {
    quotas: listObjects(resourceQuotas, namespace).items,
    defaults: read('default', 'defaultRequest', 'max'),
    maxima: read('max'),
    allowed: listObjects(restrictions, namespace).items.map(({ spec }) => withRestrictionDefaults(spec)),
  };
}

/** The API exempts a user who could change any Restriction. */
export function whyRestricted(
  { metadata: { namespace } }: KubernetesObject,
  rule: 'backups' | 'snapshots',
): string | undefined {
  if (may({ verb: 'update', resource: restrictions }) === true) return undefined;
  const isForbidden = listObjects(restrictions, namespace).items.some(
    ({ spec }) => !withRestrictionDefaults(spec)[rule],
  );
  const what = rule === 'backups' ? 'exports and publishing' : 'snapshots';
  return isForbidden ? `The Restriction of namespace ${namespace ?? ''} does not allow ${what}.` : undefined;
}
