import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { describeStandbyCopy, standbyFreshCondition } from '../../api/healing/standby.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';

const prefix = prefixOf(instances);

/**
 * Names a new standby copy in the message of `StandbyFresh`, in the write that reports the copy. The member may not write
 * that condition, so each round would need another write of the controller. Only the controller changes the verdict.
 */
export const admitStandbyReport: AdmissionRule = ({ kind, object, stored, subresource }) => {
  if (kind.prefix !== prefix || subresource !== 'status') return undefined;
  const before = (stored as Instance | undefined)?.status?.standby; // validated before admission
  const { status } = object as unknown as Instance; // validated before admission
  if (status?.standby?.copy === undefined || status.standby.copy.at === before?.copy?.at) return undefined;
  const fresh = findCondition(status, standbyFreshCondition);
  if (fresh?.message !== describeStandbyCopy(before)) return undefined;
  const message = describeStandbyCopy(status.standby);
  const conditions = status.conditions?.map((one) => (one === fresh ? { ...one, message } : one));
  return { object: { ...object, status: { ...status, conditions } } };
};
