import { imageType } from '../../../api/defaults.ts';
import type { Image } from '../../../api/generated/image.ts';
import { lxdImageMetadataAnnotation } from '../../../api/names.ts';
import { originalOfSharedCopy } from '../../../api/sharing.ts';
import { exportedAnnotation } from '../../../api/storage/snapshot-content.ts';
import { compareText } from '../../../base/compare-text.ts';
import { asObject, isJsonObject, parseJson } from '../../../base/json-object.ts';
import type { LxdConfigMap } from '../../../lxd/lxd-objects.ts';
import { toGoTime, goZeroTime } from '../../../api/formats/go-time.ts';
import { confineError } from '../../../base/confine-error.ts';

/*
 * LXD has one image for each fingerprint, with any number of aliases. Muster has one Image for each name. So an LXD image is all
 * Images of a namespace with the same digest, and each of them contributes at most one alias.
 */

/** The data that LXD stores about an image or an alias, and for which an Image has no field. */
export interface LxdImageMetadata {
  /** The alias to show instead of the Image's name. Empty means no alias. */
  readonly alias?: string | undefined;
  readonly aliasDescription?: string | undefined;
  readonly properties?: LxdConfigMap | undefined;
  readonly filename?: string | undefined;
  readonly expiresAt?: string | undefined;
  readonly public?: 'true' | undefined;
}

export interface CatalogEntry {
  readonly fingerprint: string;
  /** The Image that new instances refer to. Preferably one without an alias, because an Image in use keeps its name. */
  readonly primary: Image;
  readonly images: readonly Image[];
}

/** Any user who may write the Image can write the annotation, so values that are not strings are ignored. */
export function readLxdImageMetadata({ metadata }: Image): LxdImageMetadata {
  const { properties, ...rest } = asObject(
    parseJson(metadata.annotations?.[lxdImageMetadataAnnotation] ?? '{}'),
  );
  const onlyText = (map: object): LxdConfigMap =>
    Object.fromEntries(Object.entries(map).filter(([, value]) => typeof value === 'string'));
  return { ...onlyText(rest), properties: isJsonObject(properties) ? onlyText(properties) : undefined };
}

export function toLxdMetadataAnnotations(notes: LxdImageMetadata): Record<string, string> {
  return { [lxdImageMetadataAnnotation]: JSON.stringify(notes) };
}

/** Returns a name that is not shown as an alias. */
export function generateImageName(): string {
  return `image-${crypto.randomUUID().slice(0, 8)}`;
}

export function aliasOf(image: Image): string | undefined {
  const name = originalOfSharedCopy(image) ?? image.metadata.name;
  const isUnnamed = image.spec.cached === true || /^image-[0-9a-f]{8}$/.test(name);
  const { alias = isUnnamed ? '' : name } = readLxdImageMetadata(image);
  return alias === '' ? undefined : alias;
}

export function fingerprintOf({ status }: Image): string {
  return status?.digest?.replace('sha256:', '') ?? '';
}

/** Leaves out Images without content, deleted ones, and the temporary ones of imports. */
export function buildCatalog(all: readonly Image[]): readonly CatalogEntry[] {
  const orderOf = (image: Image): string =>
    `${Number(confineError(image, () => aliasOf(image)) !== undefined)} ${image.metadata.creationTimestamp ?? ''} ${image.metadata.name}`;
  const shown = all
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .filter(({ metadata, status }) => status?.digest && !metadata.annotations?.[exportedAnnotation])
    .toSorted((a, b) => compareText(orderOf(a), orderOf(b)));
  return [...Map.groupBy(shown, fingerprintOf)].flatMap(([fingerprint, images]) =>
    images.slice(0, 1).map((primary) => ({ fingerprint, primary, images })),
  );
}

export function viewAlias(image: Image) {
  const description = readLxdImageMetadata(image).aliasDescription ?? '';
  return { name: aliasOf(image) ?? '', description, target: fingerprintOf(image), type: imageType(image) };
}

/** The properties before any change through this API. */
export function originalImageProperties({ spec: { description }, status }: Image): LxdConfigMap {
  return { ...status?.properties, ...(description !== undefined && { description }) };
}

function viewWritable({ primary }: CatalogEntry) {
  const {
    properties = originalImageProperties(primary),
    expiresAt,
    public: mark,
  } = readLxdImageMetadata(primary);
  return {
    auto_update: primary.spec.autoUpdate ?? false,
    properties,
    public: mark === 'true',
    expires_at: toGoTime(expiresAt ?? primary.spec.expiresAt),
    profiles: ['default'],
  };
}

export function viewImage(entry: CatalogEntry) {
  const { fingerprint, primary, images } = entry;
  const { metadata, status } = primary;
  return {
    ...viewWritable(entry),
    aliases: images
      .map(viewAlias)
      .flatMap(({ name, description }) => (name === '' ? [] : [{ name, description }])),
    architecture: status?.architecture ?? '',
    cached: images.every(({ spec }) => spec.cached === true),
    filename: readLxdImageMetadata(primary).filename ?? '',
    fingerprint,
    size: status?.sizeBytes ?? 0,
    type: imageType(primary),
    created_at: toGoTime(status?.createdAt ?? metadata.creationTimestamp),
    last_used_at: goZeroTime,
    uploaded_at: metadata.creationTimestamp ?? goZeroTime,
    project: metadata.namespace,
  };
}
