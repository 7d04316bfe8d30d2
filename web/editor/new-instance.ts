import { imageType } from '../../src/api/defaults.ts';
import type { Instance } from '../../src/api/generated/instance.ts';
import { images, instances } from '../../src/api/generated/resources.ts';
import { ignoreReasons } from '../../src/api/api-error.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import {
  nameRemoteImage,
  parseRemoteImageRef,
  imageTypeForVmFlag,
} from '../../src/api/image/remote-image-ref.ts';
import { withoutMacAndIpAddresses } from '../../src/api/instance/without-one-shot-requests.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { readQuery } from '../api/address.ts';
import { namespaceForNew } from '../api/namespace.ts';
import { getObject, listObjects } from '../api/objects.ts';
import { tryWrite } from '../api/write.ts';
import { toCreate } from '../model/writes.ts';
import { create } from '../objects/commit.tsx';
import { withValue } from '../model/changes.ts';
import { statusSummaryOf } from '../../src/api/status-summary.ts';
import { defaultRemoteImage } from './instance-form.tsx';

/** Returns a valid new instance, from `?image=` or like the instance in `?from=`. Undefined until the lists are loaded. */
export function proposeInstance(): Instance | undefined {
  const namespace = namespaceForNew();
  const known = listObjects(images, namespace);
  const taken = listObjects(instances, namespace);
  if (!known.isLoaded || !taken.isLoaded) return undefined;
  const usable = known.items.filter((one) => statusSummaryOf(one).tone === 'good');
  const image =
    getObject(images, readQuery('image'), namespace) ?? usable.find((one) => imageType(one) === 'container');
  const like = getObject(instances, readQuery('from'), namespace);
  const spec = {
    image: image?.metadata.name ?? defaultRemoteImage,
    ...(image?.spec.type === 'virtual-machine' ? { type: image.spec.type } : {}),
  };
  const stem = (like?.metadata.name ?? image?.metadata.name ?? 'debian')
    .replace(/-\d+$|[^a-z0-9-]/g, '')
    .slice(0, 50);
  let number = 1;
  while (taken.get(`${namespace}/${stem}-${number}`) !== undefined) number += 1;
  const { apiVersion, kind } = instances;
  return {
    apiVersion,
    kind,
    metadata: { name: `${stem}-${number}`, namespace },
    spec: like === undefined ? spec : withoutWritableVolumes(withoutMacAndIpAddresses(like.spec)),
  };
}

/** They hold the other instance's data. */
function withoutWritableVolumes({ devices, ...spec }: Instance['spec']): Instance['spec'] {
  const kept = Object.entries(devices ?? {}).filter(
    ([, { disk }]) => disk?.volume === undefined || disk.readOnly === true,
  );
  return kept.length === 0 ? spec : { ...spec, devices: Object.fromEntries(kept) };
}

/** For a remote image such as `images:debian/13`, creates the Image first, as `muster launch` does. */
export async function createInstance(edited: KubernetesObject, isDryRun: boolean): Promise<KubernetesObject> {
  const [given, type] = ['image', 'type'].map((key) => valueAt(edited, ['spec', key]));
  const source = typeof given === 'string' ? parseRemoteImageRef(given) : undefined;
  if (source === undefined)
    return isDryRun
      ? tryWrite(toCreate<KubernetesObject>(instances, edited))
      : create<KubernetesObject>(instances, edited);
  const word = { ...source, vm: type === 'virtual-machine' };
  const name = nameRemoteImage(word);
  const instance = withValue(edited, ['spec', 'image'], name);
  const checked = await tryWrite(toCreate<KubernetesObject>(instances, instance));
  if (isDryRun) return checked;
  const spec = { source, ...imageTypeForVmFlag(word), autoUpdate: true, cached: true };
  await create(images, { metadata: { name, namespace: checked.metadata.namespace ?? '' }, spec }).catch(
    ignoreReasons('AlreadyExists'),
  );
  return create<KubernetesObject>(instances, instance);
}
