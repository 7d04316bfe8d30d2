import { instanceProfiles } from '../../api/defaults.ts';
import type { InstanceDevice, InstanceSpec } from '../../api/generated/instance.ts';
import {
  images,
  instances,
  instanceSets,
  networkACLs,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { mentions } from '../builtin-controllers/ownership-index.ts';
import { prefixOf, type ObjectPlace } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';

type AnyResource = Resource<KubernetesObject>;
type RefersTo = (spec: InstanceSpec, name: string) => boolean;

function byDevice(refersTo: (device: InstanceDevice, name: string) => boolean): RefersTo {
  return ({ devices = {} }, name) => Object.values(devices).some((device) => refersTo(device, name));
}

/** How an instance's spec refers to an object, by the kind of that object. */
const references = new Map<string, RefersTo>([
  [images.kind, ({ image }, name) => image === name],
  [networkACLs.kind, byDevice(({ nic }, name) => nic?.acls?.includes(name) === true)],
  [networks.kind, byDevice(({ nic }, name) => nic?.network === name)],
  [profiles.kind, (spec, name) => instanceProfiles(spec).includes(name)],
  [storagePools.kind, byDevice(({ disk }, name) => disk?.pool === name)],
  [storageVolumes.kind, byDevice(({ disk }, name) => disk?.volume === name)],
]);
const namesShown = 3;

/** The kinds that hold the settings of instances that may not exist yet. */
export const templateKinds: readonly AnyResource[] = [profiles, instanceSets];

/**
 * Names the objects whose own spec refers to the object, or returns undefined if there are none. Reads the specs, because the
 * condition `InUse` lags behind them.
 */
export function nameReferrers(
  store: StoreReader,
  { kind, name, namespace }: ObjectPlace & { readonly kind: string },
  among: readonly AnyResource[] = [...templateKinds, instances],
): string | undefined {
  const refersTo = references.get(kind);
  if (refersTo === undefined) return undefined;
  // A spec without profiles has the default one, but a profile has none.
  const isProfile = kind === profiles.kind;
  const names = among
    .filter((resource) => !isProfile || resource.kind !== kind)
    .flatMap((resource) => store.range(prefixOf(resource) + (namespace ? `${namespace}/` : '')).entries)
    .filter((entry) => (isProfile && name === 'default') || mentions(entry, `"${name}"`))
    .map(({ value }) => decodeStoredJson(value) as KubernetesObject) // validated when written
    .filter((one) => one.metadata.deletionTimestamp === undefined && refersTo(readSpec(one), name))
    .map((one) => `${one.kind} ${namespace ? one.metadata.name : keyOf(one)}`);
  const more = names.length > namesShown ? ` and ${names.length - namesShown} more` : '';
  return names.length === 0 ? undefined : names.slice(0, namesShown).join(', ') + more;
}

function readSpec(object: KubernetesObject): InstanceSpec {
  return asObject(
    valueAt(object, object.kind === instanceSets.kind ? ['spec', 'template', 'spec'] : ['spec']),
  );
}
