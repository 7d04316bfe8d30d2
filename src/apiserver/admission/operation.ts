import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../api/api-error.ts';
import { includesVolumeSnapshots, listCapturedVolumes } from '../../api/capture/with-volumes.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation, OperationSpec } from '../../api/generated/operation.ts';
import { images, operations, snapshots, storagePools } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { musterGroup } from '../../api/meta.ts';
import { operationFinalizer } from '../../api/names.ts';
import { usesBackupRestore, targetNameOf } from '../../api/operation.ts';
import { readDiskID } from '../../api/storage/disk-requests.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { describeSnapshotSource, snapshotSources } from '../../api/storage/snapshot-source.ts';
import { valueAt } from '../../base/json-object.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { checkRestore, listRestoreRights } from './restore-operation.ts';
import { viewStore, type StoreView } from './store-view.ts';
import { findOtherWriter, listOwnVolumes } from './volume-writers.ts';
import { checkRestoredSettings } from './restored-settings.ts';

/** The spec fields that each action accepts. Any other field would be ignored, so it is rejected. */
const actionFields: Readonly<Record<OperationSpec['action'], { required?: string[]; optional?: string[] }>> =
  {
    Restart: { optional: ['force'] },
    ForceStop: {},
    Restore: { required: ['snapshot', 'diskID'], optional: ['purge', 'withSettings', 'withVolumes'] },
    Rebuild: { required: ['diskID'], optional: ['image', 'purge'] },
    Copy: { required: ['to'], optional: ['snapshot', 'to.patch', 'withVolumes'] },
    Publish: { required: ['to'], optional: ['snapshot', 'to.replace', 'to.compression'] },
    RestoreBackup: { required: ['restorePoint'], optional: ['to', 'overwrite', 'diskID', 'keepVolumes'] },
    Rename: { required: ['to'], optional: ['to.keep'] },
    Move: { required: ['pool'] },
    RestoreTrash: { required: ['trashItem'], optional: ['to', 'overwrite', 'diskID'] },
  };
const allFields = new Set([
  'request',
  ...Object.values(actionFields).flatMap((fields) => Object.values(fields).flat()),
]);

/** Creating, changing or deleting an Operation requires permission to do the same to its instance or volume directly. */
export const admitOperation: AdmissionRule = (request, deps) => {
  const {
    kind: { served },
    place,
    user,
    subresource,
  } = request;
  if (served.group !== musterGroup || served.plural !== operations.plural) return undefined;
  checkRequester(request);
  if (subresource !== undefined) return undefined;
  const before = request.stored as Operation | undefined; // validated before admission
  const after = request.object as Operation | undefined; // validated before admission
  const spec = (before ?? after)?.spec;
  if (spec !== undefined) checkRights(request, deps, spec);
  if (after === undefined) return undefined;
  const view = viewStore(deps.store);
  const target = view.get<Instance | StorageVolume>(snapshotSources[after.spec.of.kind], {
    ...place,
    name: targetNameOf(after.spec),
  });
  // A client that replaces the Operation may not know of this default.
  const updated = { ...(before?.spec.withVolumes === true && { withVolumes: true }), ...after.spec };
  const causes =
    before === undefined
      ? [
          ...checkFields(after.spec),
          ...checkTarget(after, target, view),
          ...checkPools(after.spec, target, view),
          ...checkRestoredSettings(after, target, view),
          ...checkOmittedVolumes(after, target, deps),
        ]
      : checkUpdate(before.spec, updated);
  if (causes.length > 0) throw invalidObject(served, place.name, causes);
  if (before !== undefined)
    return updated.withVolumes === after.spec.withVolumes
      ? undefined
      : { object: { ...after, spec: updated } };
  const finalizers = [...new Set([...(after.metadata.finalizers ?? []), operationFinalizer])];
  const status = {
    phase: 'Pending',
    requester: { name: user.name, groups: user.groups },
    targetUID: target?.metadata.uid,
  };
  return {
    object: {
      ...after,
      metadata: { ...after.metadata, finalizers },
      spec: withDefaults(after, target, deps),
      status,
    },
  };
};

function withDefaults(
  operation: Operation,
  target: Instance | StorageVolume | undefined,
  deps: WriteDeps,
): OperationSpec {
  const { spec } = operation;
  const isWhole =
    spec.action === 'Copy'
      ? findOwnVolume(target, deps) !== undefined
      : spec.action === 'Restore' && hasVolumeSnapshots(operation, deps);
  return isWhole ? { withVolumes: true, ...spec } : spec;
}

/** Without a choice, a snapshot must bring back exactly the instance: no database survives disks from two times. */
function checkOmittedVolumes(
  { metadata, spec }: Operation,
  target: Instance | StorageVolume | undefined,
  { store }: WriteDeps,
): readonly StatusCause[] {
  const { action, snapshot: name, withVolumes } = spec;
  if (!['Copy', 'Restore'].includes(action) || name === undefined || withVolumes !== undefined) return [];
  if (target?.kind !== 'Instance') return [];
  const instance = target as Instance; // its kind was checked
  const snapshot = viewStore(store).get(snapshots, { ...metadata, name });
  // Its volumes are known only once it is taken.
  if (includesVolumeSnapshots(snapshot) && snapshot?.status?.takenAt === undefined) return [];
  const captured = listCapturedVolumes(snapshot).map((part) => part.name);
  const require = (problem: string) => [
    fieldCause.required('spec.withVolumes', `snapshot ${name} ${problem}`),
  ];
  const choices =
    'true (--with-volumes) to take the volumes that it has, or to false (--without-volumes) to take only the root disk';
  const lacking = listOwnVolumes(store, instance).find((volume) => !captured.includes(volume));
  if (lacking !== undefined) {
    const advice =
      captured.length > 0 && action === 'Restore'
        ? choices
        : 'false (--without-volumes) to take only the root disk';
    return require(`lacks volume ${lacking}; set this to ${advice}`);
  }
  for (const volume of action === 'Restore' ? captured : []) {
    const other = findOtherWriter(store, instance, volume);
    if (other !== undefined)
      return require(`has volume ${volume}, which instance ${other} writes to; set this to ${choices}`);
  }
  return [];
}

function hasVolumeSnapshots({ metadata, spec }: Operation, { store }: WriteDeps): boolean {
  return includesVolumeSnapshots(viewStore(store).get(snapshots, { ...metadata, name: spec.snapshot ?? '' }));
}

function findOwnVolume(
  target: Instance | StorageVolume | undefined,
  { store }: WriteDeps,
): string | undefined {
  return target?.kind === 'Instance' ? listOwnVolumes(store, target as Instance)[0] : undefined; // its kind was checked
}

/** Keeps `status.requester` immutable, because permission to write the status would otherwise allow acting as any user. */
function checkRequester({ kind, place, subresource, object, stored }: AdmissionRequest): void {
  const path = ['status', 'requester'];
  if (subresource !== undefined && !isDeepStrictEqual(valueAt(object, path), valueAt(stored, path)))
    throw forbiddenWrite(kind, place.name, 'status.requester cannot be changed');
}

/** The controller acts as the requester, so this check only fails early, except for actions that are handed to the member. */
function checkRights(
  { user, place }: AdmissionRequest,
  { authorizer }: WriteDeps,
  spec: OperationSpec,
): void {
  const { action, of } = spec;
  const common = { group: musterGroup, namespace: place.namespace ?? '' };
  const target = { ...common, resource: snapshotSources[of.kind].plural, name: of.name };
  if (usesBackupRestore(spec)) {
    for (const right of listRestoreRights(spec)) requirePermission(authorizer, user, { ...common, ...right });
    return;
  }
  if (action === 'Rename') requirePermission(authorizer, user, { ...target, verb: 'delete' });
  if (action === 'Copy' || action === 'Publish' || action === 'Rename') {
    requirePermission(authorizer, user, { ...target, verb: 'get' });
    requirePermission(authorizer, user, {
      ...common,
      verb: 'create',
      resource: action === 'Publish' ? images.plural : target.resource,
    });
    return;
  }
  const isPower = action === 'Restart' || action === 'ForceStop';
  const alternative = isPower ? { verb: 'patch', subresource: 'state' } : { verb: 'update' };
  if (!authorizer.decide(user, { ...target, ...alternative }).isAllowed)
    requirePermission(authorizer, user, { ...target, verb: 'patch' });
}

function checkFields(spec: OperationSpec): readonly StatusCause[] {
  const { action, of } = spec;
  const { required = [], optional = [] } = actionFields[action];
  const causes = [...allFields].flatMap((field) => {
    const isSet = valueAt(spec, field.split('.')) !== undefined;
    if (required.includes(field))
      return isSet ? [] : [fieldCause.required(`spec.${field}`, `${action} needs it`)];
    return isSet && !optional.includes(field)
      ? [fieldCause.forbidden(`spec.${field}`, `${action} does not use it`)]
      : [];
  });
  if (of.kind === 'StorageVolume' && !['Restore', 'Copy'].includes(action) && !usesBackupRestore(spec))
    causes.push(
      fieldCause.invalid(
        'spec.action',
        action,
        'volumes support only Restore, Copy, RestoreBackup and RestoreTrash',
      ),
    );
  if (of.kind === 'StorageVolume' && spec.withSettings !== undefined)
    causes.push(fieldCause.forbidden('spec.withSettings', 'only the snapshot of an instance has settings'));
  if (of.kind === 'StorageVolume' && spec.withVolumes !== undefined)
    causes.push(fieldCause.forbidden('spec.withVolumes', 'only an instance has volumes'));
  return causes;
}

function checkTarget(
  operation: Operation,
  target: Instance | StorageVolume | undefined,
  view: StoreView,
): readonly StatusCause[] {
  const { diskID } = operation.spec;
  const of = { ...operation.spec.of, name: targetNameOf(operation.spec) };
  if (usesBackupRestore(operation.spec)) {
    const causes = checkRestore(operation, target, view);
    if (causes.length > 0 || target === undefined) return causes;
  }
  if (target === undefined)
    return [fieldCause.invalid('spec.of.name', of.name, `${describeSnapshotSource(of)} not found`)];
  if (diskID === undefined || diskID === readDiskID(target)) return [];
  const problem = `it is not the current disk of ${describeSnapshotSource(of)}, so this would erase newer data; to erase that, use its status.diskID`;
  return [fieldCause.invalid('spec.diskID', diskID, problem)];
}

/** A member moves a disk only between its own pools, and would ignore the request. */
function checkPools(
  { pool }: OperationSpec,
  target: Instance | StorageVolume | undefined,
  view: StoreView,
): readonly StatusCause[] {
  if (pool === undefined) return [];
  const driver = view.get(storagePools, { name: pool })?.spec.driver;
  const isShared =
    valueAt(target, ['status', 'sharedPool']) !== undefined ||
    (driver !== undefined && isSharedDriver(driver));
  const problem = 'an instance can enter or leave a shared pool only by moving to another member';
  return isShared ? [fieldCause.invalid('spec.pool', pool, problem)] : [];
}

function checkUpdate(before: OperationSpec, after: OperationSpec): readonly StatusCause[] {
  const [old, next] = [before, after].map(
    ({ cancel: _cancel, ttlSecondsAfterFinished: _ttl, ...fixed }) => fixed,
  );
  if (!isDeepStrictEqual(old, next))
    return [
      fieldCause.forbidden(
        'spec',
        'only cancel and ttlSecondsAfterFinished can be changed; create another Operation',
      ),
    ];
  if (before.cancel === true && after.cancel !== true)
    return [fieldCause.forbidden('spec.cancel', 'a cancellation cannot be undone')];
  return [];
}
