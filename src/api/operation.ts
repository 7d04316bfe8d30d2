import { isApiError } from './api-error.ts';
import { declaredElsewhereCause, findCause } from './declared/refusals.ts';
import type { Instance } from './generated/instance.ts';
import type { Operation, OperationSpec } from './generated/operation.ts';
import { operations } from './generated/resources.ts';
import type { StorageVolume } from './generated/storage-volume.ts';
import { readDiskID } from './storage/disk-requests.ts';

export type OperationRequest = Omit<OperationSpec, 'diskID' | 'of'>;

export function buildTargetReference({
  spec,
  metadata: { name },
}: Instance | StorageVolume): OperationSpec['of'] {
  return { kind: 'pool' in spec ? 'StorageVolume' : 'Instance', name };
}

/** Builds an Operation with a generated name, for the instance or volume as the client has last seen it. */
export function buildOperation(
  target: Instance | StorageVolume,
  request: OperationRequest,
): Omit<Operation, 'metadata'> & { readonly metadata: { namespace: string; generateName: string } } {
  const { name, namespace = '' } = target.metadata;
  const { action } = request;
  const diskID = action === 'Restore' || action === 'Rebuild' ? readDiskID(target) : undefined;
  return {
    apiVersion: operations.apiVersion,
    kind: operations.kind,
    metadata: { namespace, generateName: `${name.slice(0, 40)}-${action.toLowerCase()}-` },
    spec: { ...request, of: buildTargetReference(target), diskID },
  };
}

/** The name of the instance or volume that the operation reads or changes. A restore from a backup may write to another name. */
export function targetNameOf(spec: OperationSpec): string {
  return usesBackupRestore(spec) ? (spec.to?.name ?? spec.of.name) : spec.of.name;
}

/** Whether the operation is carried out by a BackupRestore. Its instance or volume need not exist then. */
export function usesBackupRestore({ action }: Pick<OperationSpec, 'action'>): boolean {
  return action === 'RestoreBackup' || action === 'RestoreTrash';
}

/** Whether the operation writes `spec.renamedFrom` or `spec.moveToPool`, and removes that field again. */
export function isRenameOrMove({ action }: Pick<OperationSpec, 'action'>): boolean {
  return action === 'Rename' || action === 'Move';
}

/**
 * Whether the creation failed because the user's role or the cluster's feature level lacks the action. The client then makes
 * the action's writes itself, and each of them is checked as usual.
 */
export function isOperationUnavailable(error: unknown, request: OperationRequest): boolean {
  // Only the controller can hand these to a member.
  if (request.action === 'Restore' || request.action === 'Rebuild') return false;
  if (isApiError(error, 'Forbidden', 'NotFound'))
    return findCause(error, declaredElsewhereCause) === undefined;
  if (!isRenameOrMove(request)) return false;
  // A member of 0.5.0 rejects the action by its own CRD, or fails on it once a newer leader has replaced that.
  if (isApiError(error, 'InternalError')) return true;
  const causes = isApiError(error, 'Invalid') ? error.status.details?.causes : undefined;
  return causes?.some(({ field }) => field === 'spec.action') === true;
}

/** Whether the operation restores a snapshot with its volumes. A BackupRestore does that too, because it can undo its work. */
export function restoresVolumes({ action, withVolumes }: OperationSpec): boolean {
  return action === 'Restore' && withVolumes === true;
}

/** Builds the restore of a backup or a trash item. `existing` is the object to overwrite, as the client has last seen it. */
export function buildBackupOperation(
  namespace: string,
  request: Pick<OperationSpec, 'keepVolumes' | 'of' | 'overwrite' | 'restorePoint' | 'to' | 'trashItem'>,
  existing: Instance | StorageVolume | undefined,
): ReturnType<typeof buildOperation> {
  const diskID = request.overwrite === true && existing !== undefined ? readDiskID(existing) : undefined;
  const action = request.trashItem === undefined ? 'RestoreBackup' : 'RestoreTrash';
  return {
    apiVersion: operations.apiVersion,
    kind: operations.kind,
    metadata: { namespace, generateName: `${request.of.name.slice(0, 40)}-${action.toLowerCase()}-` },
    spec: { ...request, action, diskID },
  };
}

/** The reasons of an Operation that was unfinished in a restored or recovered database, which may be older than the disks. */
export const abandonedReasons = { recovered: 'ClusterRecovered', restored: 'ClusterRestored' } as const;

export function isAbandoned({ status }: Operation): boolean {
  return Object.values<string>(abandonedReasons).includes(status?.outcome?.reason ?? '');
}

/** An extra attribute of the requester while the controller acts with their permissions. No login or impersonation can have it. */
export const operationUserExtraKey = 'authentication.muster.dev/operation';
