import { isDeepStrictEqual } from 'node:util';
import { restoredByAnnotation, restoredFromAnnotation } from '../../api/cluster/backup.ts';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { images, instances, instanceSets, profiles } from '../../api/generated/resources.ts';
import { hwaddrsAnnotation, readKeptHwaddrs } from '../../api/instance/kept-hwaddrs.ts';
import { listDeviceFaults, type DeviceFault } from '../../api/instance/list-device-faults.ts';
import { listUnknownLxcKeys } from '../../api/instance/raw-lines.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { controllersGroup } from '../../api/names.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { asObject, valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const specPaths: ReadonlyMap<string, readonly string[]> = new Map([
  [instances.plural, ['spec']],
  [profiles.plural, ['spec']],
  [instanceSets.plural, ['spec', 'template', 'spec']],
]);

/** Rejects new devices and LXC keys that can never work. Those that an earlier release accepted may stay, even in a copy. */
export const admitDevices: AdmissionRule = (request, deps) => {
  const { kind, object, place, stored, subresource } = request;
  const path = kind.served.group === musterGroup ? specPaths.get(kind.served.plural) : undefined;
  if (path === undefined || object === undefined || subresource !== undefined) return undefined;
  if (kind.served.plural === instances.plural && readKeptHwaddrs(metadataOf(object)) === undefined) {
    const problem =
      'must be JSON that maps NIC names to lower-case MAC addresses beginning with 00:16:3e, such as {"eth0":"00:16:3e:01:02:03"}';
    const field = `metadata.annotations[${hwaddrsAnnotation}]`;
    throw invalidObject(kind.served, place.name, [fieldCause.forbidden(field, problem)]);
  }
  const list = (of: JsonObject): readonly DeviceFault[] => {
    const spec = asObject(valueAt(of, path)) as InstanceSpec; // validated before admission, or by admitInstanceSet for a template
    const faults = listDeviceFaults(spec.devices ?? {}, spec.type === 'virtual-machine');
    return [
      ...faults.map((one) => ({ ...one, field: `devices.${one.field}` })),
      ...listUnknownLxcKeys(spec.raw?.lxc).map((key) => ({
        field: 'raw.lxc',
        problem: `LXC has no key ${key}`,
      })),
    ];
  };
  const known = stored === undefined ? [] : list(stored);
  const causes = list(object)
    .filter((fault) => !known.some((one) => isDeepStrictEqual(one, fault)))
    .map(({ field, problem }) => fieldCause.forbidden([...path, field].join('.'), problem));
  if (causes.length > 0 && !isCopyOfStoredSpec(request, deps))
    throw invalidObject(kind.served, place.name, causes);
  return undefined;
};

/** Whether the write repeats a spec that was stored before: a replica, a transfer, a copy, a rename, an import or a restore. */
export function isCopyOfStoredSpec(
  { object, place, stored, user }: AdmissionRequest,
  { store }: WriteDeps,
): boolean {
  const isTransfer = user.name === transferUser || linkOfUser(user.name) !== undefined;
  if (isTransfer || user.groups.includes(controllersGroup)) return true;
  const isNew = (...path: string[]): boolean =>
    valueAt(object, path) !== undefined && valueAt(object, path) !== valueAt(stored, path);
  if ([restoredByAnnotation, restoredFromAnnotation].some((key) => isNew('metadata', 'annotations', key)))
    return true;
  if (stored !== undefined) return false;
  // Only an object that is being restored with its disk is created with `status.member`.
  if (isNew('spec', 'from') || isNew('spec', 'renamedFrom') || isNew('status', 'member')) return true;
  const name = valueAt(object, ['spec', 'image']);
  if (typeof name !== 'string') return false;
  const image = viewStore(store).get(images, { namespace: place.namespace ?? '', name });
  // The dry run of an import names the image "import", because the disk is not uploaded yet.
  return image === undefined ? name === 'import' : exportedAnnotation in (image.metadata.annotations ?? {});
}
