import { isRestoreFinished, restoredByAnnotation, restoreUserExtraKey } from '../../api/cluster/backup.ts';
import { markRules } from '../../api/generated/marks.ts';
import {
  backupRestores,
  images,
  instances,
  snapshots,
  storageVolumes,
} from '../../api/generated/resources.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { standbySinceAnnotation, transferUser } from '../../api/link/replica.ts';
import type { MetadataKeyWriteGuard } from '../../api/marks/metadata-key-rules.ts';
import { musterGroup } from '../../api/meta.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

interface MarkChange {
  readonly key: string;
  readonly guard: MetadataKeyWriteGuard;
  /** Absent if the mark is removed. */
  readonly value: string | undefined;
}

const guarded = [...markRules].filter(([, { guard }]) => guard !== 'writer');

/**
 * Controllers recognize and delete objects by some labels, annotations and fields, with their own permissions. This rule keeps
 * a user from borrowing those permissions. An unchanged value always passes.
 */
export const admitReservedMetadata: AdmissionRule = (request, deps) => {
  const { kind, place, object, stored, subresource, user } = request;
  if (object === undefined || subresource !== undefined) return undefined;
  const changes = listChanges(request, object);
  const field = stored && findDeletingField(request, stored, object);
  if (changes.length === 0 && field === undefined) return undefined;
  // Exempt users with the verb `restore`, who can forge a whole object anyway, and BackupRestores, which act as a user.
  if (may(request, deps, 'restore', undefined) || user.extra?.[restoreUserExtraKey] !== undefined)
    return undefined;
  const problem =
    changes.map((change) => findProblem(request, deps, change)).find((one) => one !== undefined) ??
    (field === undefined ? undefined : requireDeleter(request, deps, field));
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, problem);
  return undefined;
};

function listChanges({ kind, stored }: AdmissionRequest, object: JsonObject): readonly MarkChange[] {
  return (['labels', 'annotations'] as const).flatMap((part) => {
    const [before, after] = [stored, object].map((one) => one && metadataOf(one)[part]);
    return guarded
      .filter(([key]) => before?.[key] !== after?.[key])
      .filter(([key]) => key !== standbySinceAnnotation || kind.prefix !== namespacePrefix) // set by admitReplicaMode
      .map(([key, { guard }]) => ({ key, guard, value: after?.[key] }));
  });
}

function findProblem(
  request: AdmissionRequest,
  deps: WriteDeps,
  { key, guard, value }: MarkChange,
): string | undefined {
  const { stored, user } = request;
  // `markUnacceptedSettings` puts such a mark back, so that a tenant can still replace its object from a file.
  if (guard === 'administrator') return undefined;
  if (value === undefined && guard !== 'keeper') return undefined;
  const isTransfer = user.name === transferUser || linkOfUser(user.name) !== undefined;
  if (isTransfer && (guard === 'transfers' || guard === 'replica')) return undefined;
  const reserved = `${key} is set by the cluster; remove it from the request`;
  if (guard === 'cluster' || guard === 'transfers') return reserved;
  if (stored === undefined)
    return key === restoredByAnnotation && isRestoring(deps, value) ? reserved : undefined;
  return guard === 'deleter' || guard === 'keeper' ? requireDeleter(request, deps, key) : reserved;
}

/** Whether the UID is that of a BackupRestore that may still be undone. */
function isRestoring({ store }: WriteDeps, uid: string | undefined): boolean {
  return viewStore(store)
    .list(backupRestores)
    .some((one) => one.metadata.uid === uid && !isRestoreFinished(one) && one.status?.committed !== true);
}

/** Returns the field by which the update has a controller delete the object, or delete it sooner. */
export function findDeletingField(
  { kind: { served } }: AdmissionRequest,
  stored: JsonObject,
  object: JsonObject,
): string | undefined {
  if (served.group !== musterGroup) return undefined;
  const read = (name: string): readonly unknown[] =>
    [stored, object].map((one) => valueAt(one, ['spec', name]));
  const isSwitchedOn = (name: string): boolean => read(name)[0] !== true && read(name)[1] === true;
  // A Transfer that fails deletes the copies that are on hold for it.
  const [held, hold] = read('hold');
  const isDisk = served.plural === instances.plural || served.plural === storageVolumes.plural;
  if (isDisk && hold !== undefined && hold !== held) return 'spec.hold';
  if (![instances, snapshots, images].some(({ plural }) => plural === served.plural)) return undefined;
  const flag = ['ephemeral', 'cached'].find(isSwitchedOn);
  if (flag !== undefined) return `spec.${flag}`;
  const [beforeMs = 0, afterMs = 0] = read('expiresAt').map((time) =>
    typeof time === 'string' ? Date.parse(time) : Infinity,
  );
  return afterMs < beforeMs ? 'spec.expiresAt' : undefined;
}

function requireDeleter(request: AdmissionRequest, deps: WriteDeps, what: string): string | undefined {
  return may(request, deps, 'delete', request.place.namespace)
    ? undefined
    : `this change of ${what} can get it deleted, and user "${request.user.name}" may not delete it`;
}

function may(
  { kind: { served }, place: { name }, user }: AdmissionRequest,
  { authorizer }: WriteDeps,
  verb: string,
  namespace: string | undefined,
): boolean {
  const right = { verb, group: served.group, resource: served.plural, name };
  return authorizer.decide(user, namespace === undefined ? right : { ...right, namespace }).isAllowed;
}
