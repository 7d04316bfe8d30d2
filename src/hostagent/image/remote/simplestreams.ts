import { requirementPrefix } from '../../../api/image/requirements.ts';
import { asText } from '../../../base/json-object.ts';

/** One version of an image. */
export interface RemoteImage {
  readonly aliases: readonly string[];
  /** Debian's name, such as amd64. */
  readonly architecture: string;
  /** Starts with a date, so a greater version is newer. */
  readonly version: string;
  readonly description: string;
  /** The digest of all files concatenated, which is LXD's fingerprint. */
  readonly digest: string;
  /** The metadata and root file system files, or one unified file. */
  readonly files: readonly RemoteFile[];
  /** The product's requirements, as properties of an Image. Absent if it has none. */
  readonly properties?: Readonly<Record<string, string>>;
}

export interface RemoteFile {
  /** The file's path, relative to the remote's URL. */
  readonly path: string;
  readonly sizeBytes: number;
}

type Fields = Readonly<Record<string, unknown>>;

// The file types of an image's metadata. LXD and Incus use different names for the same file.
const metadataTypes = ['lxd.tar.xz', 'incus.tar.xz'];
const unifiedTypes = ['lxd_combined.tar.gz', 'incus_combined.tar.gz'];
/** The file types of a root file system in order of preference, each with the field that holds its combined digest. */
const rootTypes = {
  container: [
    ['squashfs', 'combined_squashfs_sha256'],
    ['root.tar.xz', 'combined_rootxz_sha256'],
    ['root.tar.xz', 'combined_sha256'],
  ],
  'virtual-machine': [
    ['disk-kvm.img', 'combined_disk-kvm-img_sha256'],
    ['uefi1.img', 'combined_uefi1-img_sha256'],
    ['disk1.img', 'combined_disk1-img_sha256'],
  ],
} as const;

const maxRequirements = 32;

export type ImageType = keyof typeof rootTypes;

/** Returns the paths of the image lists in an index. */
export function findProductPaths(index: unknown): readonly string[] {
  return valuesOf(fieldsOf(index)['index'])
    .filter(({ datatype }) => datatype === 'image-downloads')
    .map(({ path }) => asText(path))
    .filter((path) => path !== '');
}

/** Returns every version that has all its files. Other entries are for other programs or other releases. */
export function readProducts(products: unknown, type: ImageType = 'container'): readonly RemoteImage[] {
  return valuesOf(fieldsOf(products)['products']).flatMap((product) => {
    const common = {
      aliases: asText(product['aliases'])
        .split(',')
        .map((alias) => alias.trim())
        .filter((alias) => alias !== ''),
      architecture: asText(product['arch']),
      description: ['os', 'release_title', 'variant']
        .map((name) => asText(product[name]))
        .join(' ')
        .trim(),
      ...readRequirements(product['requirements']),
    };
    return Object.entries(fieldsOf(product['versions'])).flatMap(([version, described]) => {
      const content = /^\d{8}/.test(version)
        ? findContent(valuesOf(fieldsOf(described)['items']), type)
        : undefined;
      return content === undefined ? [] : [{ ...common, version, ...content }];
    });
  });
}

/**
 * Reads a product's requirements. Overlong keys and values are dropped, because they match no requirement that Muster
 * knows, and would only bloat the Image.
 */
function readRequirements(requirements: unknown): Pick<RemoteImage, 'properties'> {
  const entries = Object.entries(fieldsOf(requirements))
    .map(([key, value]) => [key, typeof value === 'boolean' ? String(value) : asText(value)] as const)
    .filter(([key, value]) => /^[\w.-]{1,64}$/.test(key) && /^.{1,64}$/.test(value))
    .slice(0, maxRequirements)
    .map(([key, value]) => [`${requirementPrefix}${key}`, value] as const);
  return entries.length === 0 ? {} : { properties: Object.fromEntries(entries) };
}

export interface ImageQuery {
  /** The image's alias, which may end with an architecture, as in debian/13/arm64. */
  readonly alias: string;
  readonly architecture: string;
  /** Selects a specific version instead of the newest. */
  readonly digest?: string | undefined;
}

export function chooseImage(
  images: readonly RemoteImage[],
  { alias, architecture, digest }: ImageQuery,
): RemoteImage | undefined {
  return images
    .filter((image) =>
      image.aliases.some(
        (own) =>
          (own === alias && image.architecture === architecture) || `${own}/${image.architecture}` === alias,
      ),
    )
    .filter((image) => digest === undefined || image.digest === digest)
    .reduce<RemoteImage | undefined>(
      (best, image) => (best === undefined || image.version > best.version ? image : best),
      undefined,
    );
}

/** Returns the start of a digest if `word` can be a fingerprint or its prefix. An alias of any architecture takes precedence. */
export function readFingerprint(images: readonly RemoteImage[], word: string): string | undefined {
  const hex = /^(?:sha256:)?([0-9a-f]{1,64})$/i.exec(word)?.[1];
  return hex === undefined || images.some(({ aliases }) => aliases.includes(word))
    ? undefined
    : `sha256:${hex.toLowerCase()}`;
}

/** The images whose digest starts with `prefix`, each once, although several products may list it. */
export function matchFingerprint(images: readonly RemoteImage[], prefix: string): readonly RemoteImage[] {
  const matches = images.filter(({ digest }) => digest.startsWith(prefix));
  return [...new Map(matches.map((image) => [image.digest, image])).values()];
}

function findContent(
  items: readonly Fields[],
  wanted: ImageType,
): Pick<RemoteImage, 'digest' | 'files'> | undefined {
  const find = (types: readonly string[]): Fields | undefined =>
    items.find(({ ftype }) => types.includes(asText(ftype)));
  const metadata = find(metadataTypes);
  for (const [type, digestName] of rootTypes[wanted]) {
    const content = buildContent(metadata?.[digestName], [metadata, find([type])]);
    if (content !== undefined) return content;
  }
  const unified = find(unifiedTypes);
  const isWanted = (unified?.['combined_type'] ?? 'container') === wanted;
  return isWanted ? buildContent(unified?.['sha256'], [unified]) : undefined;
}

function buildContent(
  sha256: unknown,
  items: readonly (Fields | undefined)[],
): Pick<RemoteImage, 'digest' | 'files'> | undefined {
  const files = items.flatMap((item) => {
    const path = asText(item?.['path']);
    const sizeBytes = item?.['size'];
    return path !== '' && Number.isSafeInteger(sizeBytes) ? [{ path, sizeBytes: Number(sizeBytes) }] : [];
  });
  const isWhole = files.length === items.length && /^[0-9a-f]{64}$/.test(asText(sha256));
  return isWhole ? { digest: `sha256:${asText(sha256)}`, files } : undefined;
}

function valuesOf(value: unknown): readonly Fields[] {
  return Object.values(fieldsOf(value)).map(fieldsOf);
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}
