import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, storagePools, storageVolumes } from '../../api/generated/resources.ts';
import { controllersGroup } from '../../api/names.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore } from './store-view.ts';

const prefix = prefixOf(instances);

/** Refuses to attach a volume that is on another member than the instance, because neither would move by itself. */
export const admitAttachments: AdmissionRule = (
  { kind, object, operation, place, stored, subresource, user },
  { store },
) => {
  if (kind.prefix !== prefix || operation !== 'update' || subresource !== undefined) return undefined;
  const before = stored as unknown as Instance; // validated before admission
  const after = object as unknown as Instance; // validated before admission
  const { member, move } = before.status ?? {};
  // Allow a write that changes the placement, because it may be meant to bring the instance to the volume.
  const isSettled = move === undefined && isDeepStrictEqual(before.spec.placement, after.spec.placement);
  if (member === undefined || !isSettled || (after.spec.placement?.member ?? member) !== member)
    return undefined;
  if (user.groups.includes(controllersGroup)) return undefined;
  const view = viewStore(store);
  const known = Object.values(before.spec.devices ?? {}).map(({ disk }) => disk?.volume);
  for (const [device, { disk: { volume: name } = {} }] of Object.entries(after.spec.devices ?? {})) {
    if (name === undefined || known.includes(name)) continue;
    const { spec, status } = view.get(storageVolumes, { ...place, name }) ?? {};
    if (spec === undefined || status?.member === undefined || [spec.member, status.member].includes(member))
      continue;
    const pool = view.get(storagePools, { name: spec.pool });
    if (pool === undefined || isSharedDriver(pool.spec.driver)) continue;
    const problem = `volume ${name} is on member ${status.member}, and the instance on ${member}; move one of them first, or use a shared pool`;
    throw invalidObject(kind.served, place.name, [
      fieldCause.forbidden(`spec.devices.${device}.disk.volume`, problem),
    ]);
  }
  return undefined;
};
