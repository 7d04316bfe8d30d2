import type { ImageRemote } from '../../api/generated/image-remote.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { imageRemotes, images, instances, storageVolumes } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { nameRemoteImage } from '../../api/image/remote-word.ts';
import { asObject, isJsonObject } from '../../base/json-object.ts';
import { toName } from '../instances/docker-words.ts';
import { UsageError } from '../usage-error.ts';
import { interpolate, type Note } from './interpolate.ts';
import { translateService, type Surroundings } from './service-keys.ts';

export interface ComposeOptions extends Surroundings {
  /** Used if the file has no name. */
  readonly project: string;
  /** The pool for the volumes. */
  readonly pool: string;
}

type Made = Image | ImageRemote | Instance | StorageVolume;

export interface Composition {
  /** In dependency order. */
  readonly objects: readonly Made[];
  /** Each note starts with the key that it concerns. */
  readonly notes: readonly string[];
}

const projectLabel = 'app.kubernetes.io/part-of';

/** The objects that a Compose file comes to, and what of it they lack. */
export function translateCompose(document: unknown, requests: ComposeOptions): Composition {
  const notes: string[] = [];
  const note: Note = (key, why) => notes.push(`${key}: ${why}`);
  const {
    name = requests.project,
    services,
    volumes,
    version: _version,
    ...others
  } = asObject(interpolate(document, requests.variables, note));
  if (!isJsonObject(services)) throw new UsageError('it has no services, so it is not a Compose file');
  for (const key of Object.keys(others)) if (!key.startsWith('x-')) note(key, 'is not supported');
  const project = toName(String(name).slice(0, 63)) || 'compose';
  const made = Object.entries(services).flatMap(([service, fields]) =>
    makeService(service, asObject(fields), { ...requests, project }, (key, why) =>
      note(`services.${service}${key && `.${key}`}`, why),
    ),
  );
  const all = [
    ...Object.entries(asObject(volumes)).flatMap((volume) => makeVolume(volume, requests.pool, note)),
    ...made,
  ];
  const objects = new Map<string, Made>();
  for (const object of all) {
    const key = `${object.kind} ${object.metadata.name}`;
    const other = objects.get(key);
    if (
      other !== undefined &&
      (object.kind === instances.kind || JSON.stringify(other) !== JSON.stringify(object))
    )
      throw new UsageError(`two of its names would both become ${key}; change one`);
    objects.set(key, object);
  }
  return { objects: [...objects.values()], notes };
}

function makeService(
  service: string,
  fields: Readonly<Record<string, unknown>>,
  requests: ComposeOptions,
  note: Note,
): readonly Made[] {
  const spec = translateService(fields, requests, note);
  if (typeof fields['image'] !== 'string') {
    note('', 'is skipped: it has no image');
    return [];
  }
  if (fields['profiles'] !== undefined) {
    note('', 'is skipped: it runs only with a profile');
    return [];
  }
  const name = toName(
    toName(service)
      .replace(/^(?![a-z])/, 's-')
      .slice(0, 63),
  );
  if (name !== service) note('', `is renamed to ${name}, which other services must use too`);
  const { host, alias } = splitImage(fields['image']);
  const source = { remote: host === undefined ? 'docker' : toName(host), alias };
  const image = nameRemoteImage(source);
  const labels = { [projectLabel]: requests.project };
  // The usual network is one of each member, and a volume is on one.
  const affinity = [{ labelSelector: { matchLabels: labels }, topologyKey: 'kubernetes.io/hostname' }];
  const remote = {
    ...headOf(imageRemotes, source.remote),
    spec: { protocol: 'oci', url: `https://${host ?? ''}` },
  } as const;
  return [
    ...(host === undefined ? [] : [remote]),
    { ...headOf(images, image), spec: { source } },
    {
      ...headOf(instances, name),
      metadata: { name, labels },
      spec: { image, ...spec, placement: { affinity } },
    },
  ];
}

/** By Docker's rule: a first step that looks like a host is one. Without one it is Docker Hub. */
function splitImage(image: string): { readonly host?: string; readonly alias: string } {
  const [, host, alias = image] = /^(localhost|[^/]*[.:][^/]*)\/(.*)$/.exec(image) ?? [];
  return host === undefined || host === 'docker.io' ? { alias } : { host, alias };
}

function makeVolume(
  [name, fields]: readonly [string, unknown],
  pool: string,
  note: Note,
): readonly StorageVolume[] {
  const { external, ...others } = asObject(fields);
  for (const key of Object.keys(others)) note(`volumes.${name}.${key}`, 'is not supported');
  return external === true ? [] : [{ ...headOf(storageVolumes, toName(name)), spec: { pool } }];
}

function headOf({ apiVersion, kind }: { readonly apiVersion: string; readonly kind: string }, name: string) {
  return { apiVersion, kind, metadata: { name } };
}
