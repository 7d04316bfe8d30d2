import { isJsonObject } from '../../../base/json-object.ts';
import { briefLine } from '../../../base/plain-line.ts';
import { HostError } from '../../exec/host-error.ts';

export interface Reference {
  /** With the host of its registry. */
  readonly repository: string;
  /** `:tag` or `@sha256:…`. */
  readonly version: string;
}

const digestPattern = /^sha256:[0-9a-f]{64}$/;
const stepPattern = /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/;

/** What an alias such as nginx:1.27 means in the registry at this url. It never leads out of that url's folder. */
export function parseReference(url: string, alias: string): Reference {
  const [, path = '', tag = ':latest', digest] =
    /^([^:@]+)(:\w[\w.-]{0,127})?(@sha256:[0-9a-f]{64})?$/.exec(alias) ?? [];
  if (!path.split('/').every((step) => stepPattern.test(step))) {
    const form = 'write NAME, NAME:TAG or NAME@sha256:DIGEST, the name in small letters';
    throw new HostError('NotSupported', `looking for ${alias}: ${form}`);
  }
  const { host, pathname } = new URL(url);
  return { repository: `${host}${pathname.replace(/\/*$/, '/')}${path}`, version: digest ?? tag };
}

/** The kernel's name of each architecture, and what registries call it. */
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

/** Of an index, the digest of its image for Linux on this architecture. Undefined: it is no index, but an image itself. */
export function chooseManifest(document: unknown, architecture: string): string | undefined {
  const manifests = isJsonObject(document) ? document['manifests'] : undefined;
  if (!Array.isArray(manifests)) return undefined;
  const [name, variant = 'v1'] = platforms.get(architecture) ?? [architecture];
  const entries = manifests.filter(isJsonObject).map(({ digest, platform }) => {
    const { os, architecture: own, variant: ownVariant = variant } = isJsonObject(platform) ? platform : {};
    return { digest: String(digest), platform: [os, own].join('/'), isPlain: ownVariant === variant };
  });
  const found = entries.find(({ platform, isPlain }) => platform === `linux/${name}` && isPlain);
  if (found !== undefined && digestPattern.test(found.digest)) return found.digest;
  const others = briefLine([...new Set(entries.map(({ platform }) => platform))].join(', '), 300);
  throw new HostError('NotSupported', `it has no image for linux/${name}, only for: ${others}`);
}

/** All that skopeo is told of a Secret: the entries of this registry. A helper that it names would be run as a program. */
export function chooseCredentials(dockerConfig: string | undefined, url: string): string {
  const auths = Object.entries(dockerConfig === undefined ? {} : readAuths(dockerConfig));
  const found = auths.find(([server]) => hostOf(server) === hostOf(url))?.[1];
  const { username, password, auth } = isJsonObject(found) ? found : {};
  const pair = typeof username === 'string' && typeof password === 'string' && `${username}:${password}`;
  const secret = pair === false ? auth : Buffer.from(pair).toString('base64');
  return JSON.stringify({ auths: typeof secret === 'string' ? { [hostOf(url)]: { auth: secret } } : {} });
}

function readAuths(text: string): Readonly<Record<string, unknown>> {
  try {
    const { auths } = JSON.parse(text) as Record<string, unknown>; // null throws as well
    if (isJsonObject(auths)) return auths;
  } catch {
    // What the parser says has a piece of the secret in it.
  }
  const advice = 'make it with "kubectl create secret docker-registry"';
  throw new HostError(
    'NotSupported',
    `reading the credentials: they have no .dockerconfigjson with auths; ${advice}`,
  );
}

/** Docker Hub has several names, and logins are written under any of them. */
function hostOf(server: string): string {
  const [host = ''] = server.replace(/^https?:\/\//, '').split('/');
  return host.toLowerCase().replace(/^(index|registry-1)\.docker\.io$/, 'docker.io');
}
