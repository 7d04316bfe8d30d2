import { clusters } from '../../api/generated/resources.ts';
import { valueAt } from '../../base/json-object.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';

const clusterPrefix = prefixOf(clusters);
const path = ['spec', 'shutdown', 'request'];

/**
 * Rejects a `spec.shutdown` request that repeats that of an ended shutdown. The controller would ignore it, and the hosts would
 * then be powered off with their instances running.
 */
export const admitShutdown: AdmissionRule = ({ kind, object, place, stored }) => {
  const request = kind.prefix === clusterPrefix ? valueAt(object, path) : undefined;
  if (request === undefined || request === valueAt(stored, path)) return undefined;
  if (request !== valueAt(stored, ['status', 'shutdown', 'request'])) return undefined;
  const problem = 'the last shutdown had this request; each one needs a new value, such as the time';
  throw invalidObject(kind.served, place.name, [fieldCause.forbidden(path.join('.'), problem)]);
};
