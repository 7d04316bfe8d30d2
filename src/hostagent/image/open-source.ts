import { Readable } from 'node:stream';
import { toDebianArchitecture } from '../../api/image/architecture.ts';
import type { ImageRemote } from '../../api/generated/image-remote.ts';
import type { Image } from '../../api/generated/image.ts';
import { keyOf } from '../../api/resource.ts';
import type { Tell } from '../jobs.ts';
import { HostError } from '../exec/host-error.ts';
import type { ImageSource, OpenSource } from './import-image.ts';
import { openImportFile } from './import-file.ts';
import { openRegistrySource, type Registries } from './oci/registry-source.ts';
import { download, type WantedFile } from './remote/download.ts';
import { findFile, listRemoteImages } from './remote/list-remote-images.ts';
import type { Web } from './remote/open-url.ts';
import { chooseImage, type ImageType } from './remote/simplestreams.ts';

export interface SourceDeps {
  readonly web: Web;
  /** Where people put files to import, in a folder for each namespace. */
  readonly importDirectory: string;
  /** What somebody sends at this moment for the image with this key. */
  readonly takeUpload: (key: string) => ImageSource | undefined;
  /** An image of a snapshot that is on this host. */
  readonly publish: (namespace: string, snapshot: string) => Promise<ImageSource>;
  /** Absent where instances are simulated. */
  readonly registries?: Registries | undefined;
  /** Of this host. */
  readonly architecture: string;
}

const mostBytes = 32 * 1024 ** 3;

export function createSourceOpener(deps: SourceDeps): OpenSource {
  return async (image, digest, tell, signal) => {
    const {
      metadata: { namespace = 'default' },
      spec: { source },
    } = image;
    const { file, url, snapshot, remote = '', alias = '' } = source;
    if (file !== undefined) {
      const sent = deps.takeUpload(keyOf(image));
      if (sent !== undefined) return sent;
      const content = await openImportFile(deps.importDirectory, { namespace, file });
      return { description: `import/${namespace}/${file}`, open: () => Promise.resolve(content) };
    }
    if (url !== undefined) return { description: url, open: openFiles(deps.web, [{ url, mostBytes }], tell) };
    if (snapshot !== undefined) return deps.publish(namespace, snapshot);
    const server = requireRemote(deps.web.listRemotes(), remote);
    if (server.spec.protocol === 'oci')
      return openRegistrySource(deps, { image, server, digest }, tell, signal);
    // It stays what it was, whichever member looks for it later.
    const architecture = toDebianArchitecture(image.status?.architecture ?? deps.architecture);
    return findInRemote(
      { ...deps, architecture },
      { remote, alias, digest, type: image.spec.type ?? 'container' },
      tell,
      signal,
    );
  };
}

interface RemoteWish extends Required<Pick<Image['spec']['source'], 'alias' | 'remote'>> {
  readonly alias: string;
  readonly remote: string;
  readonly digest: string | undefined;
  readonly type: ImageType;
}

async function findInRemote(
  { web, architecture }: SourceDeps,
  { remote: name, alias, digest, type }: RemoteWish,
  tell: Tell,
  signal: AbortSignal,
): Promise<ImageSource> {
  const remote = requireRemote(web.listRemotes(), name);
  tell('reading what it has');
  const image = chooseImage(await listRemoteImages(web, remote, signal, type), {
    alias,
    architecture,
    digest,
  });
  if (image === undefined) {
    const which = digest === undefined ? `${type}s on ${architecture}` : `${type}s with the digest ${digest}`;
    throw new HostError('NotSupported', `looking for ${alias} in remote ${name}: it has none for ${which}`);
  }
  const files = image.files.map(({ path, sizeBytes }) => ({
    url: findFile(remote, path),
    sizeBytes,
    mostBytes,
  }));
  const [first, second] = image.files;
  return {
    description: `${name}:${alias}, version ${image.version}`,
    digest: image.digest,
    metadataBytes: second === undefined ? undefined : first?.sizeBytes,
    open: openFiles(web, files, tell),
  };
}

function requireRemote(remotes: readonly ImageRemote[], name: string): ImageRemote {
  const remote = remotes.find(({ metadata }) => metadata.name === name);
  if (remote !== undefined) return remote;
  const names = remotes.map(({ metadata }) => metadata.name).join(', ') || 'none';
  throw new HostError('NotSupported', `there is no ImageRemote ${name}; there are: ${names}`);
}

/** All of them as one stream. */
function openFiles(web: Web, files: readonly WantedFile[], tell: Tell): ImageSource['open'] {
  return (signal) => {
    async function* read(): AsyncGenerator<Buffer> {
      for (const file of files) yield* download(web, file, tell, signal);
    }
    return Promise.resolve(Readable.from(read(), { objectMode: false }));
  };
}
