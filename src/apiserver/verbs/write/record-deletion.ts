import { apiError } from '../../../api/api-error.ts';
import { namespaces } from '../../../api/builtin.ts';
import { clusters, instances, instanceSets, storageVolumes } from '../../../api/generated/resources.ts';
import { transferUser } from '../../../api/link/replica.ts';
import { clusterName } from '../../../api/names.ts';
import { deletedByAnnotation, readRetentionHours, skipTrashAnnotation } from '../../../api/storage/trash.ts';
import { asObject, valueAt, type JsonObject } from '../../../base/json-object.ts';
import type { Disk } from '../../admission/disk-places.ts';
import type { AdmissionRequest, WriteDeps } from '../../admission/admission-rule.ts';
import { viewStore } from '../../admission/store-view.ts';
import { listDoomed } from '../../admission/protection.ts';
import { findTrashShortage, requirePurgePermission } from '../../admission/trash-promise.ts';
import { identifyRole } from '../../declared/identify-writer.ts';
import { forbiddenWrite } from '../../registry/refusals.ts';
import { metadataOf, withMetadata } from '../../registry/metadata-of.ts';
import { prefixOf } from '../../registry/storage-key.ts';

interface Deletion extends Pick<AdmissionRequest, 'kind' | 'place' | 'user'> {
  /** The user for whom a controller deletes. */
  readonly requester: string | undefined;
  readonly purge: true | undefined;
}

/** Records who deletes an object with a disk, a namespace or a set, and whether the disk skips the trash. */
export function recordDeletion(deps: WriteDeps, deletion: Deletion, marked: JsonObject): JsonObject {
  const { kind, place, user, requester: by = user.name, purge } = deletion;
  const hasDisk = kind.prefix === prefixOf(instances) || kind.prefix === prefixOf(storageVolumes);
  if (purge === true && !hasDisk) throw apiError('BadRequest', 'purge applies only to instances and volumes');
  if (!hasDisk && ![prefixOf(namespaces), prefixOf(instanceSets)].includes(kind.prefix)) return marked;
  const view = viewStore(deps.store);
  if (readRetentionHours(view.get(clusters, { name: clusterName })) === 0) return marked;
  const { namespace = place.name } = place;
  if (purge === true) requirePurgePermission(deps, user, namespace);
  // A disk that a Transfer holds is a redundant copy, so it skips the trash. A linked cluster is not trusted with this.
  const isSpare = user.name === transferUser && valueAt(marked, ['spec', 'hold']) !== undefined;
  const { annotations } = view.get(namespaces, { name: namespace })?.metadata ?? {};
  const isPurged = purge === true || isSpare || annotations?.[skipTrashAnnotation] === 'true';
  // Muster's own deletions follow a decision that was made before, such as an expiry, and would only keep the pool full.
  if (!isPurged && !['controller', 'transfer'].includes(identifyRole({ user }))) {
    const volumes = kind.prefix === prefixOf(namespaces) ? view.list(storageVolumes, namespace) : [];
    const disks = hasDisk
      ? [marked as unknown as Disk] // validated when written
      : [...listDoomed({ kind, place, stored: marked }, deps.store), ...volumes];
    const shortage = disks.map((disk) => findTrashShortage(view, disk)).find(Boolean);
    if (shortage !== undefined) throw forbiddenWrite(kind, place.name, shortage);
  }
  if (!hasDisk) {
    const metadata = metadataOf(marked);
    return withMetadata(marked, {
      ...metadata,
      annotations: { ...metadata.annotations, [deletedByAnnotation]: by },
    });
  }
  const noted = { by, ...(isPurged && { purge: true }) };
  return { ...marked, status: { ...asObject(marked['status']), deletion: noted } };
}
