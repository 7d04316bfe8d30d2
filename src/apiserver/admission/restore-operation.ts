// Admission of an Operation with the action RestoreBackup or RestoreTrash.
import type { StatusCause } from '../../api/api-error.ts';
import { findPointItem } from '../../api/cluster/restore-point.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Operation, OperationSpec } from '../../api/generated/operation.ts';
import { restorePoints, trashItems } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { targetNameOf } from '../../api/operation.ts';
import { describeSnapshotSource, snapshotSources } from '../../api/storage/snapshot-source.ts';
import { fieldCause } from '../schema/field-cause.ts';
import type { StoreView } from './store-view.ts';

interface Right {
  readonly verb: string;
  readonly resource: string;
  readonly name?: string;
  readonly namespace?: string;
}

/**
 * Returns the permissions that a restore needs, which resemble those for a copy. The cluster reads the backup with its own
 * permissions, so the first two entries are checked only here.
 */
export function listRestoreRights(spec: OperationSpec): readonly Right[] {
  const { of, restorePoint = '', trashItem, overwrite } = spec;
  const resource = snapshotSources[of.kind].plural;
  return [
    trashItem === undefined
      ? { verb: 'get', resource: restorePoints.plural, name: restorePoint }
      : {
          verb: 'get',
          resource: trashItems.plural,
          name: trashItem.name,
          ...(trashItem.namespace && { namespace: trashItem.namespace }),
        },
    { verb: 'get', resource, name: of.name },
    { verb: 'create', resource },
    ...(overwrite === true ? [{ verb: 'patch', resource, name: targetNameOf(spec) }] : []),
  ];
}

/** `target` is the existing object with the name to restore to, if any. */
export function checkRestore(
  { metadata, spec }: Operation,
  target: Instance | StorageVolume | undefined,
  view: StoreView,
): readonly StatusCause[] {
  const { of, restorePoint, trashItem, keepVolumes } = spec;
  if (trashItem !== undefined) {
    const item = view.get(trashItems, {
      namespace: trashItem.namespace ?? metadata.namespace,
      name: trashItem.name,
    });
    if (item === undefined || item.metadata.deletionTimestamp !== undefined)
      return [fieldCause.invalid('spec.trashItem.name', trashItem.name, 'trash item not found')];
    if (item.spec.of.kind !== of.kind || item.spec.of.name !== of.name)
      return [
        fieldCause.invalid(
          'spec.of',
          describeSnapshotSource(of),
          `this item is of ${describeSnapshotSource(item.spec.of)}`,
        ),
      ];
    return checkOverwrite(spec, target !== undefined);
  }
  if (restorePoint === undefined) return [];
  const point = view.get(restorePoints, { namespace: metadata.namespace, name: restorePoint });
  if (point === undefined)
    return [fieldCause.invalid('spec.restorePoint', restorePoint, 'restore point not found')];
  const item = findPointItem(point, of);
  if (item === undefined || item.missing === true)
    return [
      fieldCause.invalid('spec.of.name', of.name, `${describeSnapshotSource(of)} is not in this backup`),
    ];
  if (keepVolumes !== undefined && of.kind !== 'Instance')
    return [fieldCause.forbidden('spec.keepVolumes', 'only an instance has volumes')];
  return checkOverwrite(spec, target !== undefined);
}

function checkOverwrite(spec: OperationSpec, exists: boolean): readonly StatusCause[] {
  const { of, overwrite, diskID } = spec;
  const what = describeSnapshotSource({ ...of, name: targetNameOf(spec) });
  if (!exists)
    return diskID === undefined ? [] : [fieldCause.forbidden('spec.diskID', `${what} does not exist`)];
  if (overwrite !== true)
    return [
      fieldCause.required('spec.overwrite', `${what} already exists; overwrite it, or set spec.to.name`),
    ];
  return diskID === undefined
    ? [fieldCause.required('spec.diskID', `to overwrite ${what}, use its status.diskID`)]
    : [];
}
