import { imageType } from '../../../api/defaults.ts';
import type { ImageRemote } from '../../../api/generated/image-remote.ts';
import type { Image } from '../../../api/generated/image.ts';
import { HostError } from '../../exec/host-error.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import type { ImageSource } from '../import-image.ts';
import type { HttpClientDeps } from '../remote/open-url.ts';
import { manifestProperty, type FindInRegistry } from './pull-image.ts';
import { chooseCredentials, parseReference } from './reference.ts';

export interface Registries {
  readonly find: FindInRegistry;
  /** Returns a namespace's Docker config.json, or undefined if it has none. */
  readonly readCredentials: (namespace: string, signal: AbortSignal) => Promise<string | undefined>;
}

interface RegistrySourceDeps {
  readonly web: HttpClientDeps;
  readonly registries?: Registries | undefined;
  readonly architecture: string;
}

interface Wanted {
  readonly image: Image;
  readonly server: ImageRemote;
  /** Undefined selects the newest version. */
  readonly digest: string | undefined;
}

/** Opens the version that the Image's tag currently points to or, if `digest` is set, the version that was imported before. */
export async function openRegistrySource(
  { web, registries, architecture }: RegistrySourceDeps,
  { image, server, digest }: Wanted,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<ImageSource> {
  const { metadata, spec, status = {} } = image;
  const { alias = '' } = spec.source;
  const name = `${server.metadata.name}:${alias}`;
  if (registries === undefined || imageType(image) !== 'container')
    throw new HostError(
      'NotSupported',
      `looking for ${name}: registry images are not available for simulated instances`,
    );
  const { url, caBundle } = server.spec;
  const config = await registries.readCredentials(metadata.namespace ?? 'default', signal);
  const named = web.listRemotes().flatMap((one) => (one.spec.protocol === 'oci' ? one.spec.url : []));
  const known = status.properties?.[manifestProperty];
  const reference = parseReference(url, alias);
  const { manifest, open } = await registries.find(
    {
      registry: { url, caBundle, named, credentials: chooseCredentials(config, reference.repository) },
      reference,
      architecture: status.architecture ?? architecture,
      manifest: digest === undefined ? undefined : known,
    },
    report,
    signal,
  );
  // The resulting digest is known in advance only for the manifest that the Image was created from.
  const same = manifest === known ? status.digest : undefined;
  return {
    description: `${name}, manifest ${manifest}`,
    open,
    identify: () => Promise.resolve(manifest),
    ...(same === undefined ? {} : { digest: same }),
  };
}
