import type { InstanceSpec } from '../../api/generated/instance.ts';
import { clusters, images, instances, snapshots } from '../../api/generated/resources.ts';
import { newestHardwareVersion } from '../../api/instance/machines.ts';
import { clusterName } from '../../api/names.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** Members of a lower feature level ignore the field, and give every VM version 1. */
const leastFeatureLevel = 4;

/** Records the hardware version of a new VM, and keeps it through updates that omit it. A VM without one has version 1. */
export const admitHardwareVersion: AdmissionRule = ({ kind, place, object, stored }, { store }) => {
  if (kind.prefix !== instancePrefix || object === undefined) return undefined;
  const spec: InstanceSpec = asObject(object['spec']);
  if (spec.type !== 'virtual-machine' || spec.hardwareVersion !== undefined) return undefined;
  // Only an object that comes back with its disk is created with a member.
  const isNew = stored === undefined && valueAt(object, ['status', 'member']) === undefined;
  const hardwareVersion = isNew
    ? chooseVersion(viewStore(store), place.namespace ?? '', spec)
    : valueAt(stored, ['spec', 'hardwareVersion']);
  return hardwareVersion === undefined
    ? undefined
    : { object: { ...object, spec: { ...spec, hardwareVersion } } };
};

function chooseVersion(
  view: StoreView,
  namespace: string,
  { from, image = '', renamedFrom }: InstanceSpec,
): number | undefined {
  const readVersion = (name = ''): number | undefined =>
    view.get(instances, { namespace, name })?.spec.hardwareVersion;
  if (renamedFrom !== undefined) return readVersion(renamedFrom);
  if (from?.kind === 'Snapshot')
    return readVersion(view.get(snapshots, { namespace, name: from.name })?.spec.of.name);
  // A transfer and an export bring the spec of their original.
  const { annotations = {} } = view.get(images, { namespace, name: image })?.metadata ?? {};
  if (from?.kind === 'Transfer' || exportedAnnotation in annotations) return undefined;
  const level = view.get(clusters, { name: clusterName })?.status?.featureLevel ?? leastFeatureLevel;
  return level < leastFeatureLevel ? undefined : newestHardwareVersion;
}
