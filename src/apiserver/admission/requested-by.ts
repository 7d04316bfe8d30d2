import { isDeepStrictEqual } from 'node:util';
import { instances, instanceSets, transfers } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { controllersGroup } from '../../api/names.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';

/** Records whose request a controller carries out when it deletes instances later, so that the audit log can name that user. */
export const admitRequestedBy: AdmissionRule = ({ kind: { served }, object, stored, user }) => {
  if (served.group !== musterGroup || object === undefined || user.groups.includes(controllersGroup))
    return undefined;
  const isRequest =
    served.plural === instances.plural
      ? stored === undefined && valueAt(object, ['spec', 'renamedFrom']) !== undefined
      : [instanceSets.plural, transfers.plural].includes(served.plural) &&
        !isDeepStrictEqual(object['spec'], stored?.['spec']);
  return isRequest
    ? { object: { ...object, status: { ...asObject(object['status']), requestedBy: user.name } } }
    : undefined;
};
