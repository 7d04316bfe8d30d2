import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { formatTarHeader, tarEnd, tarPadding } from '../../../src/base/tar/header.ts';

/** One entry of a layer. A name that ends with a slash is a directory. */
export interface LayerEntry {
  readonly name: string;
  readonly content?: Buffer | string;
  readonly mode?: number;
  readonly owner?: number;
  readonly symlink?: string;
  readonly hardlink?: string;
  readonly isDevice?: true;
}

export interface TestImage {
  readonly layers: readonly (readonly LayerEntry[])[];
  readonly config?: object;
  readonly architecture?: string;
  /** Default: OCI's media types, and gzip. */
  readonly form?: 'docker' | 'zstd';
  /** Its layers are said to lie there, and not in the registry. */
  readonly foreignUrl?: string;
}

/** As much of the distribution protocol as pulling takes. Names below private/ need a token, which `login` gets. */
export interface TestRegistry {
  readonly url: string;
  /** The paths that it was asked for. */
  readonly asked: string[];
  /** Answers instead of it, where it says that it does. */
  intervene?: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
  /** Several become an index. Answers the digest of the last one's manifest. */
  push(nameAndTag: string, ...images: readonly TestImage[]): string;
  close(): Promise<void>;
}

export const login = { username: 'ada', password: 'open sesame' };

/** A system of one program, which has no init and no DHCP script. */
export const busyboxLayer = (): readonly LayerEntry[] => [
  { name: 'bin/' },
  { name: 'bin/busybox', content: readFileSync('/bin/busybox'), mode: 0o755 },
  ...['sh', 'httpd'].map((name) => ({ name: `bin/${name}`, symlink: 'busybox' })),
  { name: 'etc/passwd', content: 'root:x:0:0::/root:/bin/sh\nweb:x:101:102::/home/web:/bin/sh\n' },
  { name: 'etc/group', content: 'root:x:0:\nweb:x:102:\nlogs:x:4:web\n' },
];

type Served = Map<string, { readonly type: string; readonly content: Buffer }>;

export async function startRegistry(
  address = '127.0.0.1',
  tls?: { readonly key: string; readonly cert: string },
): Promise<TestRegistry> {
  const served: Served = new Map();
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    registry.asked.push(request.url ?? '');
    if (registry.intervene?.(request, response) !== true) serve(served, registry.url, request, response);
  };
  const server = tls === undefined ? createServer(answer) : createTlsServer(tls, answer);
  await new Promise<void>((resolve) => server.listen(0, address, resolve));
  const registry: TestRegistry = {
    url: `http${tls === undefined ? '' : 's'}://${address}:${(server.address() as AddressInfo).port}`,
    asked: [],
    push(nameAndTag, ...images) {
      const manifests = images.map((image) => putImage(served, image));
      const last = manifests.at(-1)?.digest ?? '';
      const type = 'application/vnd.oci.image.index.v1+json';
      const index = put(served, type, { schemaVersion: 2, mediaType: type, manifests });
      const top = served.get(images.length > 1 ? index.digest : last);
      if (top !== undefined) served.set(nameAndTag, top);
      return last;
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
  return registry;
}

function serve(
  served: Served,
  own: string,
  { url = '', headers }: IncomingMessage,
  response: ServerResponse,
): void {
  const basic = `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
  const [, name = '', version = ''] = /^\/v2\/(.+)\/(?:manifests|blobs)\/([^/]+)$/.exec(url) ?? [];
  const found = served.get(version) ?? served.get(`${name}:${version}`);
  const refuse = (status: number, code: string, message: string): void => {
    const challenge = { 'www-authenticate': `Bearer realm="${own}/token",service="test"` };
    response.writeHead(status, { 'content-type': 'application/json', ...(status === 401 && challenge) });
    response.end(JSON.stringify({ errors: [{ code, message }] }));
  };
  if (url.startsWith('/token'))
    response.end(JSON.stringify({ token: headers.authorization === basic ? 'known' : 'anybody' }));
  else if (
    headers.authorization === undefined ||
    (name.startsWith('private/') && headers.authorization !== 'Bearer known')
  )
    refuse(401, 'UNAUTHORIZED', 'authentication required');
  else if (found === undefined) refuse(404, 'MANIFEST_UNKNOWN', 'manifest unknown');
  else
    response
      .writeHead(200, { 'content-type': found.type, 'content-length': found.content.length })
      .end(found.content);
}

function putImage(
  served: Served,
  { layers, config = {}, architecture = 'amd64', form, foreignUrl }: TestImage,
) {
  const oci = 'application/vnd.oci.image';
  const docker = 'application/vnd.docker';
  const [manifestType, configType, layerType] =
    form === 'docker'
      ? [
          `${docker}.distribution.manifest.v2+json`,
          `${docker}.container.image.v1+json`,
          `${docker}.image.rootfs.diff.tar.gzip`,
        ]
      : [`${oci}.manifest.v1+json`, `${oci}.config.v1+json`, `${oci}.layer.v1.tar+${form ?? 'gzip'}`];
  const archives = layers.map((entries) => Buffer.concat([...entries.flatMap(formatEntry), tarEnd]));
  const platform = { os: 'linux', architecture };
  const rootfs = { type: 'layers', diff_ids: archives.map(digestOf) };
  const manifest = {
    schemaVersion: 2,
    mediaType: manifestType,
    config: put(served, configType, { ...platform, created: '2026-01-02T03:04:05Z', config, rootfs }),
    layers: archives.map((archive) => ({
      ...put(
        served,
        layerType,
        form === 'zstd' ? zstdCompressSync(archive) : gzipSync(archive, { level: 1 }),
      ),
      ...(foreignUrl !== undefined && { urls: [foreignUrl] }),
    })),
  };
  return { ...put(served, manifestType, manifest), platform };
}

function put(served: Served, type: string, what: object) {
  const content = Buffer.isBuffer(what) ? what : Buffer.from(JSON.stringify(what));
  served.set(digestOf(content), { type, content });
  return { mediaType: type, digest: digestOf(content), size: content.length };
}

function digestOf(content: Buffer): string {
  return `sha256:${createHash('sha256').update(content).digest('hex')}`;
}

/** By hand: tar itself refuses to write what the hostile ones have. */
function formatEntry({
  name,
  content = '',
  mode,
  owner = 0,
  symlink,
  hardlink,
  isDevice,
}: LayerEntry): readonly Uint8Array[] {
  const bytes = Buffer.from(content);
  const header = Buffer.from(formatTarHeader({ name, sizeBytes: bytes.length }, Date.UTC(2026, 0)));
  const isDirectory = name.endsWith('/');
  const octal = (value: number, at: number): number => header.write(value.toString(8).padStart(7, '0'), at);
  octal(mode ?? (isDirectory ? 0o755 : 0o644), 100);
  for (const at of [108, 116]) octal(owner, at);
  for (const at of [329, 337]) octal(isDevice ? 1 : 0, at);
  header.write(String([true, hardlink, symlink, isDevice, false, isDirectory].findLastIndex(Boolean)), 156);
  header.write(symlink ?? hardlink ?? '', 157);
  header.fill(' ', 148, 156);
  header.write(
    `${header
      .reduce((sum, byte) => sum + byte, 0)
      .toString(8)
      .padStart(6, '0')}\0`,
    148,
  );
  return [header, bytes, tarPadding(bytes.length)];
}
