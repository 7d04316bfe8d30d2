import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../api/api-error.ts';
import { instances, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import { adoptionHold } from '../../api/instance/adoption.ts';
import { valueAt } from '../../base/json-object.ts';
import { identifyRole } from '../declared/identify-writer.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

const specPaths = new Map([
  [prefixOf(instances), ['spec']],
  [prefixOf(instanceSets), ['spec', 'template', 'spec']],
  [prefixOf(storageVolumes), ['spec']],
]);
const actions = { rebuild: 'Rebuild', restore: 'Restore' };

/** A revert could erase a disk through `spec.rebuild` and `spec.restore`. A stored value may stay, and does nothing. */
export const admitRemovedRequests: AdmissionRule = (request) => {
  const { declaredBy, exchange, kind, object, place, stored, user } = request;
  const spec = specPaths.get(kind.prefix);
  // Muster itself carries stored values along, and a Transfer delivers each disk through `spec.restore`.
  if (spec === undefined || identifyRole({ user }) !== 'user') return undefined;
  // So does `muster adopt`, while nothing can run on the disk.
  if (valueAt(stored, ['spec', 'hold']) === adoptionHold) return undefined;
  const causes: StatusCause[] = [];
  for (const [field, action] of Object.entries(actions)) {
    const path = [...spec, field];
    const value = valueAt(object, path);
    if (value === undefined) continue;
    const advice = `it no longer has an effect; remove it, and run "muster ${kind.prefix === prefixOf(storageVolumes) ? 'volume ' : ''}${field}" or create an Operation with the action ${action}`;
    if (!isDeepStrictEqual(value, valueAt(stored, path)))
      causes.push(fieldCause.forbidden(path.join('.'), advice));
    else if (declaredBy !== undefined) exchange?.warnings.add(`${path.join('.')}: ${advice}`);
  }
  if (causes.length > 0) throw invalidObject(kind.served, place.name, causes);
  return undefined;
};
