import { isDeepStrictEqual } from 'node:util';
import { restoreUserExtraKey } from '../../api/cluster/backup.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { instances, instanceSets, profiles, snapshots } from '../../api/generated/resources.ts';
import { hwaddrsAnnotation, readKeptHwaddrs } from '../../api/instance/kept-hwaddrs.ts';
import { listDeviceFaults, type DeviceFault } from '../../api/instance/list-device-faults.ts';
import { listUnknownLxcKeys } from '../../api/instance/raw-lines.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferUser } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { controllersGroup } from '../../api/names.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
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
  const list = (of: object | undefined): readonly DeviceFault[] =>
    listSpecFaults(asObject(valueAt(of, path))); // validated before admission, or by admitInstanceSet for a template
  const faults = list(object);
  if (faults.length === 0 || isCopyByCluster(request)) return undefined;
  const known = list(stored ?? findOriginal(request, deps));
  const causes = faults
    .filter((fault) => !known.some((one) => isDeepStrictEqual(one, fault)))
    .map(({ field, problem }) => fieldCause.forbidden([...path, field].join('.'), problem));
  if (causes.length > 0) throw invalidObject(kind.served, place.name, causes);
  return undefined;
};

/** Whether the writer's identity shows that it repeats a stored spec: a replica, a transfer, an adoption or a restore. */
export function isCopyByCluster({ object, stored, user }: AdmissionRequest): boolean {
  const isTransfer = user.name === transferUser || linkOfUser(user.name) !== undefined;
  if (isTransfer || user.groups.includes(controllersGroup)) return true;
  // Only the verb "restore" creates an object with a status.
  const hasDisk = stored === undefined && valueAt(object, ['status', 'member']) !== undefined;
  return hasDisk || user.extra?.[restoreUserExtraKey] !== undefined;
}

/** Returns the stored instance that a new one is a copy or the new name of. */
function findOriginal({ kind, object, place }: AdmissionRequest, { store }: WriteDeps): Instance | undefined {
  if (kind.served.plural !== instances.plural) return undefined;
  const { from, renamedFrom } = (object as unknown as Instance).spec; // validated before admission
  const view = viewStore(store);
  const copied = from?.kind === 'Snapshot' ? view.get(snapshots, { ...place, name: from.name }) : undefined;
  const name = renamedFrom ?? copied?.spec.of.name;
  return name === undefined ? undefined : view.get(instances, { ...place, name });
}

function listSpecFaults({ devices = {}, raw, type }: InstanceSpec): readonly DeviceFault[] {
  return [
    ...listDeviceFaults(devices, type === 'virtual-machine').map((one) => ({
      ...one,
      field: `devices.${one.field}`,
    })),
    ...listUnknownLxcKeys(raw?.lxc).map((key) => ({ field: 'raw.lxc', problem: `LXC has no key ${key}` })),
  ];
}
