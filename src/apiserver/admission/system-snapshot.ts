import { isDeepStrictEqual } from 'node:util';
import { backupLabel } from '../../api/cluster/backup.ts';
import { snapshots } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import { valueAt } from '../../base/json-object.ts';
import { snapshotPrefix } from '../quota/prefixes.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { AdmissionRequest, AdmissionRule } from './admission-rule.ts';

/**
 * Backups and standby copies take snapshots in tenants' namespaces regardless of a Restriction. A tenant who could edit such
 * a snapshot could keep it although it is forbidden, and a tenant who could delete a backup's snapshots could make every
 * cluster backup incomplete.
 */
export const admitSystemSnapshot: AdmissionRule = (request, { authorizer }) => {
  const { operation, kind, place, user, subresource } = request;
  if (kind.prefix !== snapshotPrefix || subresource !== undefined) return undefined;
  const problem = findProblem(request);
  if (problem === undefined) return undefined;
  if (authorizer.decide(user, { verb: operation, group: musterGroup, resource: snapshots.plural }).isAllowed)
    return undefined;
  throw forbiddenWrite(kind, place.name, problem);
};

function findProblem({ operation, object, stored }: AdmissionRequest): string | undefined {
  const bears = (one: unknown, label: string) => valueAt(one, ['metadata', 'labels', label]) !== undefined;
  if (bears(object, backupLabel) || bears(stored, backupLabel))
    return `the label ${backupLabel} is reserved for the temporary snapshots of cluster backups`;
  if (operation === 'delete') return undefined;
  // `spec.renamedFrom` creates a second object for an existing snapshot, and deleting either object would remove the data.
  if (!isDeepStrictEqual(valueAt(object, ['spec', 'renamedFrom']), valueAt(stored, ['spec', 'renamedFrom'])))
    return 'spec.renamedFrom is set by the cluster when an instance is renamed';
  if (bears(object, standbyLabel) || bears(stored, standbyLabel))
    return "it is a temporary snapshot for a standby copy; change the instance's spec.standby instead";
  return undefined;
}
