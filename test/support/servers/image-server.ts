import { createHash } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

/** A simplestreams server of our own, as the public ones are. */
export interface ImageServer {
  readonly url: string;
  /** Of the image `small`, which is a squashfs with its metadata apart. */
  readonly digest: string;
  /** Of the image `bare`, whose root is a tarball. */
  readonly bareDigest: string;
  /** Answers instead of the files, where it says that it does. */
  intervene?: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
  /** The next answer that is longer ends there. */
  cutAfterBytes?: number | undefined;
  /** Serves the tree as it is now; answers the new digest of `small`. */
  republish(): string;
  close(): Promise<void>;
}

const root = '/lxd';

/** `tree` has metadata.yaml and rootfs/. The server's files are written beside them. */
export async function startImageServer(
  tree: string,
  address = '127.0.0.1',
  aliases = 'small,small/default',
): Promise<ImageServer> {
  const files = join(tree, 'served');
  const digests = writeFiles(tree, files, aliases);
  const held: { server?: ImageServer } = {};
  const server = createServer((request, response) => {
    if (held.server?.intervene?.(request, response) === true) return;
    const cutAfterBytes = held.server?.cutAfterBytes ?? Infinity;
    if (sendFile(files, { request, response, cutAfterBytes }) && held.server)
      held.server.cutAfterBytes = undefined;
  });
  await new Promise<void>((resolve) => server.listen(0, address, resolve));
  const { port } = server.address() as AddressInfo;
  held.server = {
    url: `http://${address}:${port}${root}`,
    ...digests,
    republish: () => writeFiles(tree, files, aliases).digest,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
  return held.server;
}

interface Sending {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly cutAfterBytes: number;
}

/** With ranges, and a mark by which a client knows that a file is still the same. Answers whether it was cut off. */
function sendFile(files: string, { request, response, cutAfterBytes }: Sending): boolean {
  const { headers, url = '' } = request;
  const content = readOrNothing(join(files, url.slice(root.length)));
  if (!url.startsWith(`${root}/`) || content === undefined) {
    response.writeHead(404).end();
    return false;
  }
  const etag = `"${hash(content)}"`;
  const from = Number(/^bytes=(\d+)-$/.exec(headers.range ?? '')?.[1] ?? 0);
  const isPart = from > 0 && headers['if-range'] === etag;
  const part = isPart ? content.subarray(from) : content;
  const range = { 'content-range': `bytes ${from}-${content.length - 1}/${content.length}` };
  response.writeHead(isPart ? 206 : 200, { etag, 'content-length': part.length, ...(isPart ? range : {}) });
  if (part.length <= cutAfterBytes) {
    response.end(part);
    return false;
  }
  response.write(part.subarray(0, cutAfterBytes), () => setTimeout(() => response.destroy(), 50));
  return true;
}

function writeFiles(
  tree: string,
  files: string,
  aliases: string,
): Pick<ImageServer, 'bareDigest' | 'digest'> {
  mkdirSync(join(files, 'streams', 'v1'), { recursive: true });
  const path = (name: string): string => join(files, name);
  const described = ['metadata.yaml', 'templates'].filter((name) => existsSync(join(tree, name)));
  execFileSync('tar', ['-C', tree, '-cJf', path('meta.tar.xz'), ...described]);
  execFileSync('tar', ['-C', join(tree, 'rootfs'), '-cJf', path('root.tar.xz'), '.']);
  execFileSync('mksquashfs', [
    join(tree, 'rootfs'),
    path('root.squashfs'),
    '-noappend',
    '-quiet',
    '-no-progress',
  ]);
  const read = (name: string): Buffer => readFileSync(path(name));
  const together = (name: string): string => hash(Buffer.concat([read('meta.tar.xz'), read(name)]));
  const item = (ftype: string, name: string) => ({
    ftype,
    path: name,
    size: read(name).length,
    sha256: hash(read(name)),
  });
  const metadata = {
    ...item('lxd.tar.xz', 'meta.tar.xz'),
    combined_squashfs_sha256: together('root.squashfs'),
    combined_rootxz_sha256: together('root.tar.xz'),
  };
  const product = (alias: string, items: object) => ({
    aliases: alias,
    arch: 'amd64',
    os: 'Busybox',
    release_title: '1',
    variant: 'default',
    versions: { '20260901_0524': { items } },
  });
  const products = {
    'busybox:1:amd64:default': product(aliases, {
      metadata,
      root: item('squashfs', 'root.squashfs'),
    }),
    'busybox:1:amd64:bare': product('bare', { metadata, root: item('root.tar.xz', 'root.tar.xz') }),
  };
  const list = { datatype: 'image-downloads', format: 'products:1.0', products };
  const entry = { datatype: 'image-downloads', path: 'streams/v1/images.json' };
  writeFileSync(path('streams/v1/images.json'), JSON.stringify(list));
  writeFileSync(
    path('streams/v1/index.json'),
    JSON.stringify({ format: 'index:1.0', index: { images: entry } }),
  );
  return {
    digest: `sha256:${together('root.squashfs')}`,
    bareDigest: `sha256:${together('root.tar.xz')}`,
  };
}

function hash(content: Buffer): string {
  return createHash('sha256').update(content).digest('hex');
}

function readOrNothing(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch {
    return undefined; // a directory, or nothing
  }
}
