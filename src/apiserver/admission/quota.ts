import { requirePermission } from '../authz/authorizer.ts';
import { limitRangePrefix, quotaPrefix, restrictionPrefix } from '../quota/prefixes.ts';
import { buildStatus, type QuotaLimit, readLimits, readUse } from '../quota/quotas.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';

const limitPrefixes = new Set([limitRangePrefix, quotaPrefix, restrictionPrefix]);

/** Fills in a quota's usage as soon as it is written. Existing objects may exceed it, and are kept. */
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

/** A misspelled resource name would silently never count anything. */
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
 * Changing a namespace's limits requires cluster-wide permission, so that they also bind a tenant who has "*" in the
 * namespace.
 */
function checkMaySetLimits({ kind, operation, user }: AdmissionRequest, { authorizer }: WriteDeps): void {
  const { group, plural } = kind.served;
  requirePermission(authorizer, user, { verb: operation, group, resource: plural });
}
