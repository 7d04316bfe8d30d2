import { Readable } from 'node:stream';
import { toDebianArchitecture } from '../../api/image/architecture.ts';
import type { ImageRemote } from '../../api/generated/image-remote.ts';
import type { Image } from '../../api/generated/image.ts';
import { keyOf } from '../../api/resource.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import { HostError } from '../exec/host-error.ts';
import type { ImageSource, OpenImageSource } from './import-image.ts';
import { openImportFile } from './import-file.ts';
import { openRegistrySource, type Registries } from './oci/registry-source.ts';
import { download, fetchFileVersionTag, type WantedFile } from './remote/download.ts';
import { resolveRemoteFilePath, listRemoteImages } from './remote/list-remote-images.ts';
import type { HttpClientDeps } from './remote/open-url.ts';
import {
  chooseImage,
  matchFingerprint,
  readFingerprint,
  type ImageType,
  type RemoteImage,
} from './remote/simplestreams.ts';
import type { ResolvePath } from '../shared/host-paths.ts';

export interface SourceDeps {
  readonly web: HttpClientDeps;
  /** Holds the files to import, in one directory per namespace. */
  readonly importDirectory: string;
  /** Absent where instances are simulated. */
  readonly resolvePath?: ResolvePath | undefined;
  /** Takes the upload that a client is offering for the image with this key. */
  readonly takeUpload: (key: string) => ImageSource | undefined;
  /** Creates an image from a snapshot on this host. */
  readonly publish: (
    namespace: string,
    snapshot: string,
    compression: Image['spec']['source']['compression'],
  ) => Promise<ImageSource>;
  /** Absent where instances are simulated. */
  readonly registries?: Registries | undefined;
  /** If present, replaces every download. */
  readonly openPlaceholder?: ((image: Image) => ImageSource) | undefined;
  /** This host's architecture. */
  readonly architecture: string;
}

const maxBytes = 32 * 1024 ** 3;

export function createSourceOpener(deps: SourceDeps): OpenImageSource {
  return async (image, digest, report, signal) => {
    const {
      metadata: { namespace = 'default' },
      spec: { source },
    } = image;
    const { file, url, snapshot, remote = '', alias = '' } = source;
    if (file !== undefined) {
      const sent = deps.takeUpload(keyOf(image));
      if (sent !== undefined) return sent;
      const content = await openImportFile(deps.importDirectory, { namespace, file }, (path) =>
        deps.resolvePath?.(path, signal),
      );
      return { description: `import/${namespace}/${file}`, open: () => Promise.resolve(content) };
    }
    if (url !== undefined)
      return (
        deps.openPlaceholder?.(image) ?? {
          description: url,
          ...openFiles(deps.web, [{ url, maxBytes }], report),
        }
      );
    if (snapshot !== undefined) return deps.publish(namespace, snapshot, image.spec.source.compression);
    const server = requireRemote(deps.web.listRemotes(), remote);
    if (deps.openPlaceholder !== undefined) return deps.openPlaceholder(image);
    if (server.spec.protocol === 'oci')
      return openRegistrySource(deps, { image, server, digest }, report, signal);
    // Prefer the architecture in the Image's status to this host's, so that it does not depend on which member updates it.
    const architecture = toDebianArchitecture(image.status?.architecture ?? deps.architecture);
    const type = image.spec.type ?? 'container';
    const wanted = { remote: server, alias, architecture, digest, type, current: image.status?.digest };
    return findInRemote(deps.web, wanted, report, signal);
  };
}

interface WantedImage {
  readonly remote: ImageRemote;
  readonly alias: string;
  readonly architecture: string;
  readonly digest: string | undefined;
  readonly type: ImageType;
  /** The digest that the Image has now. */
  readonly current: string | undefined;
}

async function findInRemote(
  web: HttpClientDeps,
  wanted: WantedImage,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<ImageSource> {
  const { remote, alias, digest, type, current } = wanted;
  const name = `${remote.metadata.name}:${alias}`;
  const list = (isFresh: boolean, of = type) => listRemoteImages({ ...web, isFresh }, remote, signal, of);
  report('reading the index');
  const isUpdate = digest === undefined && current !== undefined;
  const images = await list(isUpdate);
  // An Image that names a fingerprint is never updated, even if the remote has dropped that version or
  // another image shares the prefix.
  if (isUpdate && current.startsWith(readFingerprint(images, alias) ?? '-'))
    return {
      description: name,
      digest: current,
      open: () => Promise.reject(new Error(`${name} has no newer version`)),
    };
  // The cached list of the remote's images may predate this image, so a miss fetches the list again.
  const image = choose(images, wanted) ?? choose(await list(true), wanted);
  if (image === undefined)
    throw describeMissing(wanted, await list(false, type === 'container' ? 'virtual-machine' : 'container'));
  const files = image.files.map(({ path, sizeBytes }) => ({
    url: resolveRemoteFilePath(remote, path),
    sizeBytes,
    maxBytes,
  }));
  const [first, second] = image.files;
  return {
    description: `${name}, version ${image.version}`,
    digest: image.digest,
    metadataBytes: second === undefined ? undefined : first?.sizeBytes,
    properties: image.properties,
    ...openFiles(web, files, report, image.digest),
  };
}

function choose(images: readonly RemoteImage[], wanted: WantedImage): RemoteImage | undefined {
  const { remote, alias, digest } = wanted;
  const prefix = readFingerprint(images, alias);
  if (prefix === undefined) return chooseImage(images, wanted);
  const matches = matchFingerprint(images, prefix).filter(
    (image) => (digest ?? image.digest) === image.digest,
  );
  if (matches.length <= 1) return matches[0];
  const problem = `it is not an alias, and ${matches.length} fingerprints start with it; give more digits`;
  throw new HostError('NotSupported', `looking for ${alias} in remote ${remote.metadata.name}: ${problem}`);
}

function describeMissing(wanted: WantedImage, ofOtherType: readonly RemoteImage[]): HostError {
  const { remote, alias, architecture, digest, type } = wanted;
  const which = digest === undefined ? `${type}s on ${architecture}` : `${type}s with the digest ${digest}`;
  const prefix = readFingerprint(ofOtherType, alias);
  const other = type === 'container' ? 'a VM image: pass --vm' : 'a container image: omit --vm';
  const hint =
    prefix !== undefined && matchFingerprint(ofOtherType, prefix).length === 1
      ? `; it is the fingerprint of ${other}`
      : '';
  return new HostError(
    'NotSupported',
    `looking for ${alias} in remote ${remote.metadata.name}: it has none for ${which}${hint}`,
  );
}

function requireRemote(remotes: readonly ImageRemote[], name: string): ImageRemote {
  const remote = remotes.find(({ metadata }) => metadata.name === name);
  if (remote !== undefined) return remote;
  const names = remotes.map(({ metadata }) => metadata.name).join(', ') || 'none';
  throw new HostError('NotSupported', `ImageRemote ${name} not found; available: ${names}`);
}

/** Concatenates the files into one stream. */
function openFiles(
  web: HttpClientDeps,
  files: readonly WantedFile[],
  report: ReportProgress,
  digest = '',
): Pick<ImageSource, 'identify' | 'open'> {
  const identities = new Map<string, string>();
  async function* read(signal: AbortSignal): AsyncGenerator<Buffer> {
    for (const file of files)
      yield* download(
        web,
        { ...file, onIdentified: (identity) => identities.set(file.url, identity) },
        report,
        signal,
      );
  }
  return {
    open: (signal) => Promise.resolve(Readable.from(read(signal), { objectMode: false })),
    async identify(signal) {
      const parts = [digest];
      for (const { url } of files)
        parts.push(url, identities.get(url) ?? (await fetchFileVersionTag(web, url, signal)));
      return parts.join('\n');
    },
  };
}
