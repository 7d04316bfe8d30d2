import { isDeepStrictEqual } from 'node:util';
import type { BackupRestore } from '../../api/generated/backup-restore.ts';
import { backupRestores } from '../../api/generated/resources.ts';
import { musterGroup } from '../../api/meta.ts';
import { controllersGroup, restoreFinalizer, systemNamespace } from '../../api/names.ts';
import { checkMayActAs } from '../authn/impersonation.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';

const prefix = storagePrefix(musterGroup, backupRestores.plural);

/** Checks the creator's permissions, and records the user whose identity a restore with `spec.of` writes under. */
export const admitBackupRestore: AdmissionRule = (request, { authorizer }) => {
  const { kind, place, operation, user, subresource } = request;
  if (kind.prefix !== prefix) return undefined;
  const before = request.stored as BackupRestore | undefined; // validated before admission
  const after = request.object as BackupRestore | undefined; // validated before admission
  // `status.requester` is immutable, because permission to write the status would otherwise allow acting as any user.
  if (subresource !== undefined && !isDeepStrictEqual(before?.status?.requester, after?.status?.requester))
    throw forbiddenWrite(kind, place.name, 'status.requester cannot be changed');
  if (operation !== 'create' || after === undefined) return undefined;
  const { metadata, spec } = after;
  // A restore assigns members and supplies disks in any namespace.
  for (const resource of ['instances', 'storagevolumes', 'images', 'storagepools'])
    requirePermission(authorizer, user, {
      verb: 'patch',
      group: musterGroup,
      resource,
      subresource: 'status',
    });
  const finalizers = [...new Set([...(metadata.finalizers ?? []), restoreFinalizer])];
  if (spec.of === undefined) return { object: { ...after, metadata: { ...metadata, finalizers } } };
  if (!user.groups.includes(controllersGroup)) {
    // Require read access to the system Secrets: they hold the key to the cluster's backups, or a client's uploaded objects.
    requirePermission(authorizer, user, {
      verb: 'get',
      group: '',
      resource: 'secrets',
      namespace: systemNamespace,
    });
    if (spec.user !== undefined) checkMayActAs(user, spec.user, authorizer);
  }
  const { name, groups } = spec.user ?? user;
  const status = { observedGeneration: -1, phase: 'Pending', requester: { name, groups } };
  return { object: { ...after, metadata: { ...metadata, finalizers }, status } };
};
