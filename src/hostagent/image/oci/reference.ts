import { asObject, isJsonObject, parseJson } from '../../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../../base/sanitize-line.ts';
import { HostError } from '../../exec/host-error.ts';

export interface Reference {
  /** Includes the registry's host. */
  readonly repository: string;
  /** `:tag` or `@sha256:…`. */
  readonly version: string;
}

const digestPattern = /^sha256:[0-9a-f]{64}$/;
const stepPattern = /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/;

/** Resolves an alias such as nginx:1.27 in the registry at `url`. The result is always below that URL's path. */
export function parseReference(url: string, alias: string): Reference {
  const [, path = '', tag = ':latest', digest] =
    /^([^:@]+)(:\w[\w.-]{0,127})?(@sha256:[0-9a-f]{64})?$/.exec(alias) ?? [];
  if (!path.split('/').every((step) => stepPattern.test(step))) {
    const form = 'write NAME, NAME:TAG or NAME@sha256:DIGEST, with the name in lower case';
    throw new HostError('NotSupported', `looking for ${alias}: ${form}`);
  }
  const { host, pathname } = new URL(url);
  return { repository: `${host}${pathname.replace(/\/*$/, '/')}${path}`, version: digest ?? tag };
}

/** Maps the kernel's name of each architecture to the name that registries use. */
const platforms: ReadonlyMap<string, readonly [architecture: string, variant?: string]> = new Map([
  ['x86_64', ['amd64']],
  ['i686', ['386']],
  ['aarch64', ['arm64', 'v8']],
  ['armv7l', ['arm', 'v7']],
  ['armv6l', ['arm', 'v6']],
  ['loongarch64', ['loong64']],
] as const);

export function toArchitecture(name: string, variant: unknown): string {
  if (name === 'arm') return variant === 'v6' ? 'armv6l' : 'armv7l';
  return platforms.entries().find(([, [known]]) => known === name)?.[0] ?? name;
}

/**
 * Returns the digest of an index's Linux image for this architecture, or undefined if the document is not an
 * index. `cpuLevel` is the x86-64 level of the host.
 */
export function chooseManifest(document: unknown, architecture: string, cpuLevel = 2): string | undefined {
  const manifests = isJsonObject(document) ? document['manifests'] : undefined;
  if (!Array.isArray(manifests)) return undefined;
  const [name, variant] = platforms.get(architecture) ?? [architecture];
  const entries = manifests
    .filter(isJsonObject)
    .filter(({ digest, artifactType }) => digestPattern.test(String(digest)) && !isArtifact(artifactType))
    .map(({ digest, platform }) => ({ digest: String(digest), platform: namePlatform(platform) }));
  const wanted = [
    ...listVariants(name, variant, cpuLevel).map((one) => `linux/${name}${one && '/'}${one}`),
    anyPlatform,
  ];
  const [found] = wanted.flatMap((one) => entries.filter(({ platform }) => platform === one));
  if (found !== undefined) return found.digest;
  // Attestations have the platform unknown/unknown.
  const others = new Set(entries.map(({ platform }) => platform).filter((one) => one !== 'unknown/unknown'));
  const own =
    name === 'amd64' && [...others].some((one) => one.startsWith('linux/amd64/')) ? `/v${cpuLevel}` : '';
  throw new HostError(
    'NotSupported',
    `it has no image for linux/${name}${own}, only for: ${sanitizeAndTruncateLine([...others].join(', '), 300) || 'none'}`,
  );
}

/** An entry without a platform is not specific to one. */
const anyPlatform = '';

function namePlatform(platform: unknown): string {
  const { os, architecture, variant } = asObject(platform);
  return [os, architecture, variant].filter((part) => typeof part === 'string' && part !== '').join('/');
}

/**
 * An image type does not count as an artifact, because BuildKit sets `artifactType` to the media type of the image's config.
 */
function isArtifact(type: unknown): boolean {
  return typeof type === 'string' && !/\.image(\.config)?\.v1\+json$/.test(type);
}

/** The variants that run here, best first. For amd64 the lowest is best: other members may have older CPUs. */
function listVariants(name: string, variant: string | undefined, cpuLevel: number): readonly string[] {
  if (name === 'amd64') return ['', 'v1', 'v2', 'v3', 'v4'].slice(0, cpuLevel + 1);
  if (name === 'arm') return variant === 'v6' ? ['v6', '', 'v5'] : ['v7', '', 'v6', 'v5'];
  return variant === undefined ? ['', 'v1'] : [variant, '', `${variant}.0`, variant.slice(1)];
}

/**
 * Returns skopeo's auth file, with only one login from the Secret: that with the longest path that contains the repository.
 * skopeo would execute any credential helper.
 */
export function chooseCredentials(dockerConfig: string | undefined, repository: string): string {
  const [host = '', ...path] = repository.split('/');
  // Docker Hub serves its official images from library/.
  const isOfficial = normalizeHost(host) === 'docker.io' && path.length === 1;
  const wanted = [normalizeHost(host), ...(isOfficial ? ['library'] : []), ...path];
  const [found] = Object.entries(dockerConfig === undefined ? {} : readAuths(dockerConfig))
    .map(([server, entry]) => ({ scope: parseScope(server), login: readLogin(asObject(entry)) }))
    .filter(({ scope, login }) => login !== undefined && scope.every((step, at) => step === wanted[at]))
    .toSorted((a, b) => b.scope.length - a.scope.length);
  return JSON.stringify({ auths: found === undefined ? {} : { [normalizeHost(host)]: found.login } });
}

function readLogin({
  username,
  password,
  auth,
  identitytoken,
}: Readonly<Record<string, unknown>>): object | undefined {
  const pair = typeof username === 'string' && typeof password === 'string' && `${username}:${password}`;
  const secret = pair === false ? auth : Buffer.from(pair).toString('base64');
  if (typeof identitytoken !== 'string' || identitytoken === '')
    return typeof secret === 'string' ? { auth: secret } : undefined;
  // skopeo drops an identity token unless a user name comes with it. "<token>" is the one that Docker uses.
  const isNamed = typeof secret === 'string' && secret !== '';
  return { auth: isNamed ? secret : Buffer.from('<token>:').toString('base64'), identitytoken };
}

function readAuths(text: string): Readonly<Record<string, unknown>> {
  const { auths } = asObject(parseJson(text));
  if (isJsonObject(auths)) return auths;
  const advice = 'create it with "kubectl create secret docker-registry"';
  throw new HostError(
    'NotSupported',
    `reading the credentials: they have no .dockerconfigjson with auths; ${advice}`,
  );
}

/** Returns the host and the steps of the path. In a URL, /v1/ and /v2/ name the registry's API, and no repository. */
function parseScope(server: string): readonly string[] {
  const [host = '', ...path] = server.replace(/^https?:\/\//, '').split('/');
  const steps = path.filter((step) => step !== '');
  const isOfApi = /^https?:\/\/[^/]+\/v[12](\/|$)|^[^/]+\/v[12]\/$/.test(server);
  return [normalizeHost(host), ...steps.slice(isOfApi ? 1 : 0)];
}

/** Docker Hub has several host names, and a login may be stored under any of them. */
function normalizeHost(host: string): string {
  return host.toLowerCase().replace(/^(index|registry-1)\.docker\.io$/, 'docker.io');
}
