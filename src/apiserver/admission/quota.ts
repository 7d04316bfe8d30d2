import { checkRight } from '../authz/authorizer.ts';
import { limitRangePrefix, quotaPrefix, restrictionPrefix } from '../quota/prefixes.ts';
import { buildStatus, type QuotaLimit, readLimits, readUse } from '../quota/quotas.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';

const limitPrefixes = new Set([limitRangePrefix, quotaPrefix, restrictionPrefix]);

/** A quota says what is used as soon as it is there. What there is already may be more than it allows, and stays. */
export const admitQuota: AdmissionRule = (request, deps) => {
  const { kind, place, object, subresource } = request;
  const { namespace } = place;
  if (!limitPrefixes.has(kind.prefix)) return undefined;
  checkMaySetLimits(request, deps);
  if (kind.prefix !== quotaPrefix || object === undefined || subresource !== undefined) return undefined;
  if (namespace === undefined) return undefined;
  const limits = readLimits(object);
  checkAreServed(request, limits, deps);
  const status = buildStatus(limits, ({ measure }) => readUse(measure, namespace, deps.quotas.usage));
  return { object: { ...object, status } };
};

/** A name with a slip in it would count nothing, for ever. */
function checkAreServed(
  { kind, place, stored }: AdmissionRequest,
  limits: readonly QuotaLimit[],
  { registry }: WriteDeps,
): void {
  const known = new Set(stored === undefined ? [] : readLimits(stored).map(({ name }) => name));
  const prefixes = new Set(
    registry.list().flatMap(({ prefix, served }) => (served.namespaced ? [prefix] : [])),
  );
  const causes = limits
    .filter(
      ({ name, measure }) => measure.kind === 'count' && !known.has(name) && !prefixes.has(measure.prefix),
    )
    .map(({ name }) => {
      const problem = 'no namespaced resource has this name; "kubectl api-resources" lists them';
      return fieldCause.invalid(`spec.hard[${name}]`, name, problem);
    });
  if (causes.length > 0) throw invalidObject(kind.served, place.name, causes);
}

/**
 * An administrator sets the limits of a namespace. A right that ends at the namespace is not enough, so that they hold
 * for a tenant who may do everything there.
 */
function checkMaySetLimits({ kind, operation, user }: AdmissionRequest, { authorizer }: WriteDeps): void {
  const { group, plural } = kind.served;
  checkRight(authorizer, user, { verb: operation, group, resource: plural });
}
