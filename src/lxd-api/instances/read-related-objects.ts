import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import {
  images,
  instances,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import { instanceType } from '../../api/defaults.ts';
import { keyOf } from '../../api/resource.ts';
import { detectDialect } from '../../lxd/dialect.ts';
import type { TranslationContext } from '../../lxd/forms/lxd-form.ts';
import { toLxdProfile, type ReferencedObjects, type ViewContext } from '../../lxd/views/instance-view.ts';
import type { Call } from '../call.ts';
import { getObject, listIfAllowed } from '../objects.ts';
import { notFound } from '../reply.ts';
import { mapConfined } from '../../base/confine-error.ts';

/** The instance that the route's `:name` names. */
export async function getInstance(call: Call): Promise<Instance> {
  const instance = await getObject(call, instances, call.param('name'));
  if (!isInCollection(call, instance)) throw notFound('Instance');
  return instance;
}

export function isInCollection({ collection, query }: Call, { spec }: Instance): boolean {
  const wanted = collection === 'instances' ? (query.get('instance-type') ?? '') : collection.slice(0, -1);
  return wanted === '' || wanted === instanceType(spec);
}

/** Objects that the caller may not list are left out of the views. */
export async function readRelatedObjects(
  call: Call,
  shown: readonly (Instance | Profile)[],
): Promise<ReferencedObjects> {
  const [allProfiles = [], allImages = []] = await Promise.all([
    listIfAllowed(call, profiles),
    listIfAllowed(call, images),
  ]);
  const context = await readViewContext(call, [...shown, ...allProfiles]);
  return {
    ...context,
    profiles: new Map(
      mapConfined(
        allProfiles,
        (one) => [keyOf(one), { ...toLxdProfile(one, context), boot: one.spec.boot }] as const,
      ),
    ),
    images: new Map(allImages.map((one) => [keyOf(one), one])),
  };
}

export async function readViewContext(
  call: Call,
  layers: readonly (Instance | Profile)[],
): Promise<ViewContext> {
  const hasVolume = mapConfined(layers, ({ spec }) =>
    Object.values(spec.devices ?? {}).some(({ disk }) => disk?.volume !== undefined),
  ).includes(true);
  const volumes = hasVolume ? await listIfAllowed(call, storageVolumes) : [];
  return {
    poolsOfVolumes: new Map(volumes?.map((one) => [keyOf(one), one.spec.pool])),
    dialect: detectDialect(call.request.headers['user-agent']),
  };
}

/** As in LXD, a device that names a missing network or pool is refused. */
export async function readTranslationContext(call: Call): Promise<TranslationContext> {
  const [lans, pools] = await Promise.all([listIfAllowed(call, networks), listIfAllowed(call, storagePools)]);
  return {
    networks: lans && new Map(lans.map(({ metadata, spec }) => [metadata.name, spec])),
    pools: pools?.map(({ metadata }) => metadata.name),
    isInUse: true,
    // LXD's API has no warnings. A key without effect is shown as it was written.
    note: () => undefined,
  };
}
