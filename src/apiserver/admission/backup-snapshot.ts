import { backupLabel } from '../../api/cluster/backup.ts';
import { snapshots } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { valueAt } from '../../base/json-object.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';

const prefix = storagePrefix(musterGroup, snapshots.plural);

/**
 * A backup takes its snapshots in the namespaces of tenants. One who could change them would keep what a Restriction forbids,
 * and one who could delete them would make every backup of the cluster partial.
 */
export const admitBackupSnapshot: AdmissionRule = (request, { authorizer }) => {
  const { operation, kind, place, user, object, stored, subresource } = request;
  if (kind.prefix !== prefix || subresource !== undefined) return undefined;
  if ([object, stored].every((one) => valueAt(one, ['metadata', 'labels', backupLabel]) === undefined))
    return undefined;
  if (authorizer.decide(user, { verb: operation, group: musterGroup, resource: snapshots.plural }).isAllowed)
    return undefined;
  const problem = `the label ${backupLabel} is for the snapshots of the cluster's backup, which deletes them when it ends`;
  throw forbiddenWrite(kind, place.name, problem);
};
