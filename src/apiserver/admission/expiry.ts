import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, restrictions } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { restrictionName } from '../../api/names.ts';
import { nowUpperBound } from '../../base/clock.ts';
import { asText, valueAt } from '../../base/json-object.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

/** Keeps a new instance from starting with a past `spec.expiresAt`, and applies the Restriction's lifetime as a default. */
export const admitExpiry: AdmissionRule = (request, deps) => {
  const { kind, object, subresource } = request;
  if (object === undefined || subresource !== undefined) return undefined;
  requireReadableTime(request);
  if (kind.prefix !== instancePrefix) return undefined;
  const instance = object as unknown as Instance; // validated before admission
  const { expiresAt: given, ...spec } = instance.spec;
  const expiresAt = checkGiven(request, instance, deps.clock.now()) ?? findDefault(request, deps);
  if (expiresAt === given) return undefined;
  return { object: { ...object, spec: { ...spec, ...(expiresAt !== undefined && { expiresAt }) } } };
};

/** The schema accepts a leap second, which compares as neither earlier nor later than any time. */
function requireReadableTime({ kind, object, place, stored }: AdmissionRequest): void {
  const [before, time] = [stored, object].map((one) => valueAt(one, ['spec', 'expiresAt']));
  if (kind.served.group !== musterGroup || typeof time !== 'string' || time === before) return;
  if (Number.isNaN(Date.parse(time)))
    throw invalidObject(kind.served, place.name, [
      fieldCause.invalid('spec.expiresAt', time, 'must have seconds below 60, and a valid offset'),
    ]);
}

function checkGiven(
  { declaredBy, exchange, kind, place, stored }: AdmissionRequest,
  { spec: { expiresAt, hold, renamedFrom }, status }: Instance,
  nowMs: number,
): string | undefined {
  const isNew = stored === undefined && renamedFrom === undefined;
  if (!isNew || !(Date.parse(expiresAt ?? '') <= nowMs)) return expiresAt;
  // A Transfer's copy, or a lost instance that is recreated with its status, must not be deleted when it arrives.
  if (hold !== undefined || status?.member !== undefined) return undefined;
  // A manifest would create it again, so it stays without a disk: see `markIfExpired`.
  if (declaredBy !== undefined) {
    exchange?.warnings.add(
      `spec.expiresAt ${expiresAt} is in the past, so the instance gets no disk and does not run`,
    );
    return expiresAt;
  }
  throw invalidObject(kind.served, place.name, [
    fieldCause.invalid('spec.expiresAt', expiresAt, 'is in the past'),
  ]);
}

/** A write that leaves the field out keeps the time, because a manifest that never had it is applied again and again. */
function findDefault(
  { object, place, stored }: AdmissionRequest,
  { clock, store }: WriteDeps,
): string | undefined {
  const { maxLifetimeSeconds } =
    viewStore(store).get(restrictions, { ...place, name: restrictionName })?.spec ?? {};
  if (maxLifetimeSeconds === undefined) return undefined;
  if (stored !== undefined) return (stored as unknown as Instance).spec.expiresAt; // validated when written
  const name = asText(valueAt(object, ['spec', 'renamedFrom']));
  const former = name === '' ? undefined : viewStore(store).get(instances, { ...place, name });
  return former?.spec.expiresAt ?? formatTimestamp(nowUpperBound(clock) + maxLifetimeSeconds * 1_000);
}
