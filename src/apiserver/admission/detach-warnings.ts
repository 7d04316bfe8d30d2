import { isDeepStrictEqual } from 'node:util';
import { instanceProfiles } from '../../api/defaults.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { instances, profiles, storageVolumes } from '../../api/generated/resources.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import type { PendingWrite } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/**
 * Returns a Warning for each deleted volume that the write detaches. Not a refusal, because detaching is the only way to finish
 * that deletion.
 */
export function warnOfDetaching(store: StoreReader, { stored, object }: PendingWrite): readonly string[] {
  const isUser = [instances, profiles].some(
    ({ apiVersion, kind }) => object['apiVersion'] === apiVersion && object['kind'] === kind,
  );
  if (!isUser || stored === undefined) return [];
  const before = stored as unknown as Instance; // validated, and a Profile has the same devices
  const after = object as unknown as Instance; // validated, and a Profile has the same devices
  const { namespace, deletionTimestamp } = after.metadata;
  const isDeletion = deletionTimestamp !== before.metadata.deletionTimestamp;
  // The change of a placed instance has its forecast.
  if (!isDeletion && (before.status?.member !== undefined || isDeepStrictEqual(before.spec, after.spec)))
    return [];
  const view = viewStore(store);
  const kept = isDeletion ? new Set() : listVolumes(view, after);
  return [...listVolumes(view, before)]
    .filter((name) => !kept.has(name))
    .filter((name) => view.get(storageVolumes, { namespace, name })?.metadata.deletionTimestamp !== undefined)
    .map(
      (name) => `StorageVolume ${name} was deleted, so its data is erased when the last instance detaches it`,
    );
}

function listVolumes(view: StoreView, { kind, metadata: { namespace }, spec }: Instance): Set<string> {
  const inherited = kind === instances.kind ? instanceProfiles(spec) : [];
  const layers: readonly (Pick<InstanceSpec, 'devices'> | undefined)[] = [
    ...inherited.map((name) => view.get(profiles, { namespace, name })?.spec),
    spec,
  ];
  // A later device replaces an earlier one of the same name.
  const devices = new Map(layers.flatMap((layer) => Object.entries(layer?.devices ?? {})));
  return new Set([...devices.values()].flatMap(({ disk }) => disk?.volume ?? []));
}
