import type { InstanceSpec } from '../../api/generated/instance.ts';
import { images, instances, snapshots } from '../../api/generated/resources.ts';
import { isWindowsOs, newestHardwareVersion } from '../../api/instance/machines.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** Records the hardware version of a new VM, and keeps it through updates that omit it. A VM without one has version 1. */
export const admitHardwareVersion: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  if (kind.prefix !== instancePrefix || object === undefined) return undefined;
  const spec: InstanceSpec = asObject(object['spec']);
  if (spec.type !== 'virtual-machine' || spec.hardwareVersion !== undefined) return undefined;
  // Only an object that is being restored with its disk is created with `status.member`.
  const isNew = stored === undefined && valueAt(object, ['status', 'member']) === undefined;
  const hardwareVersion = isNew
    ? chooseVersion(viewStore(store), place.namespace ?? '', spec)
    : valueAt(stored, ['spec', 'hardwareVersion']);
  return hardwareVersion === undefined
    ? undefined
    : { object: { ...object, spec: { ...spec, hardwareVersion } } };
};

/** Records that a new VM runs Windows, because its Image may be deleted later, and is not part of an export or a backup. */
export const admitGuestOS: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  if (kind.prefix !== instancePrefix || object === undefined || stored !== undefined) return undefined;
  const spec: InstanceSpec = asObject(object['spec']);
  if (spec.guestOS !== undefined || (spec.hardwareVersion ?? 1) === 1) return undefined;
  return hasWindowsImage(viewStore(store), place.namespace ?? '', spec)
    ? { object: { ...object, spec: { ...spec, guestOS: 'Windows' } } }
    : undefined;
};

function hasWindowsImage(view: StoreView, namespace: string, { image: name = '' }: InstanceSpec): boolean {
  return isWindowsOs(view.get(images, { namespace, name })?.status?.properties?.['os']);
}

function chooseVersion(view: StoreView, namespace: string, spec: InstanceSpec): number | undefined {
  const name = findOriginal(view, namespace, spec);
  if (name !== undefined) return view.get(instances, { namespace, name })?.spec.hardwareVersion;
  // A transfer or an export carries the spec of its original.
  const { annotations = {} } = view.get(images, { namespace, name: spec.image ?? '' })?.metadata ?? {};
  return spec.from?.kind === 'Transfer' || exportedAnnotation in annotations
    ? undefined
    : newestHardwareVersion;
}

/** Returns the name of the instance whose disk a new one copies or takes over; empty if its snapshot is missing. */
function findOriginal(
  view: StoreView,
  namespace: string,
  { from, renamedFrom }: InstanceSpec,
): string | undefined {
  if (from?.kind !== 'Snapshot') return renamedFrom;
  return view.get(snapshots, { namespace, name: from.name })?.spec.of.name ?? '';
}
