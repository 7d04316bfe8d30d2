import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { Image } from '../../../src/api/generated/image.ts';
import type { ImageRemote } from '../../../src/api/generated/image-remote.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import {
  createImageStore,
  type ImageStore,
  type StoredImage,
} from '../../../src/hostagent/image/image-store.ts';
import { createSourceOpener } from '../../../src/hostagent/image/open-source.ts';
import { startImageServer, type ImageServer } from '../../support/servers/image-server.ts';

const signal = new AbortController().signal;

describe('hostagent/image: image downloads', () => {
  let directory: string;
  let broker: CommandBroker;
  let server: ImageServer;
  let store: ImageStore;
  const told: string[] = [];

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-remote-'));
    const tree = join(directory, 'tree');
    mkdirSync(join(tree, 'rootfs', 'etc'), { recursive: true });
    writeFileSync(join(tree, 'metadata.yaml'), 'architecture: x86_64\nproperties: {os: Small}\n');
    // What cannot be packed, so that there is something to cut.
    writeFileSync(join(tree, 'rootfs', 'etc', 'noise'), crypto.getRandomValues(new Uint8Array(60_000)));
    server = await startImageServer(tree);
    broker = createCommandBroker(silentLogger);
    store = createImageStore({ commands: broker, directory: join(directory, 'images') });
    await store.removeLeftovers();
  });
  afterEach(() => {
    server.intervene = undefined;
    told.length = 0;
  });
  after(async () => {
    broker.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  async function bring(
    source: Image['spec']['source'],
    wanted?: string,
    remotes = [ours()],
  ): Promise<StoredImage> {
    const openSource = createSourceOpener({
      web: { clock: systemClock, listRemotes: () => remotes },

      importDirectory: directory,
      architecture: 'amd64',
      takeUpload: () => undefined,
      publish: () => Promise.reject(new Error('no snapshots')),
    });
    const image = { apiVersion: '', kind: 'Image', metadata: { name: 'small' }, spec: { source } };
    const found = await openSource(image, wanted, (progress) => told.push(progress), signal);
    return store.add(found, wanted ?? found.digest, signal);
  }
  const readContent = async (digest: string): Promise<Buffer> => {
    const content = await store.open(digest);
    assert(content !== undefined);
    return buffer(content.stream);
  };
  const ours = (): ImageRemote => ({
    apiVersion: '',
    kind: 'ImageRemote',
    metadata: { name: 'ours' },
    spec: { url: server.url },
  });
  const small = { remote: 'ours', alias: 'small' };

  it('stores a split image as one image, under the digest of both files', async () => {
    const image = await bring(small);
    assert.deepEqual(
      [image.digest, image.architecture, image.file.compression, image.file.isBare],
      [server.digest, 'x86_64', 'squashfs', true],
    );
    assert.deepEqual(await store.find(server.digest), image);
    assert.equal((await readContent(server.digest)).length, image.sizeBytes);
    assert.match(told.at(-1) ?? '', /^100 % of 1 MiB$/);
  });

  it('lets another member fetch both files of a split image', async () => {
    const { metadataBytes } = await bring(small);
    const content = await readContent(server.digest);
    await store.remove(server.digest);
    const open = () => Promise.resolve(Readable.from([content.subarray(0, 7), content.subarray(7)]));
    const source = { description: 'member m1', metadataBytes, open };
    const image = await store.fetch(source, server.digest, signal);
    assert.deepEqual([image.architecture, image.file.compression], ['x86_64', 'squashfs']);
  });

  it('takes a root file system in a tarball', async () => {
    const { digest, file } = await bring({ remote: 'ours', alias: 'bare/amd64' });
    assert.deepEqual([digest, file.compression, file.isBare], [server.bareDigest, 'xz', true]);
  });

  it('resumes an interrupted download', async () => {
    const ranges: (string | undefined)[] = [];
    server.intervene = ({ headers, url = '' }) => {
      if (url.endsWith('.squashfs')) ranges.push(headers.range);
      return false;
    };
    server.cutAfterBytes = 50_000;
    assert.equal((await bring(small)).digest, server.digest);
    assert.deepEqual(ranges, [undefined, 'bytes=50000-']);
  });

  it('does not resume a download if the file has changed', async () => {
    server.intervene = ({ headers }, response) => {
      if (headers.range === undefined) return false;
      response.writeHead(200, { etag: '"another"' }).end('another');
      return true;
    };
    server.cutAfterBytes = 50_000;
    await assert.rejects(bring(small), (error: Error) =>
      /the connection closed after 50000 bytes/.test(describeError(error)),
    );
  });

  const refused: readonly (readonly [string, Image['spec']['source'], RegExp, string?])[] = [
    ['an alias that is not there', { remote: 'ours', alias: 'large' }, /has none for containers on amd64/],
    [
      'a version that is not there',
      small,
      /has none for containers with the digest/,
      `sha256:${'0'.repeat(64)}`,
    ],
    ['a remote that is not there', { remote: 'theirs', alias: 'small' }, /available: ours/],
    ['this host itself', { url: 'http://127.0.0.1:1/a.tar' }, /127\.0\.0\.1 is not on the public Internet/],
    ['this host by another number', { url: 'http://2130706433:1/a.tar' }, /is not on the public Internet/],
    ['this host by IPv6', { url: 'http://[::ffff:127.0.0.1]:1/a.tar' }, /is not on the public Internet/],
  ];
  for (const [name, source, message, digest] of refused) {
    it(`refuses ${name}`, async () => {
      await assert.rejects(bring(source, digest), message);
    });
  }

  it('refuses a URL outside the remote, also after a redirect', async () => {
    const { origin } = new URL(server.url);
    for (const url of [`${origin}/other/a.tar`, `${server.url}/../a.tar`, `${server.url}/..%2fa.tar`]) {
      await assert.rejects(bring({ url }), /is not on the public Internet/);
    }
    server.intervene = (_request, response) => {
      response.writeHead(302, { location: '/latest/meta-data' }).end();
      return true;
    };
    await assert.rejects(bring(small), /is not on the public Internet/);
  });

  it('downloads a URL below a remote if the digest matches', async () => {
    await assert.rejects(bring({ url: `${server.url}/meta.tar.xz` }, server.digest), /its digest is/);
    await assert.rejects(bring({ url: `${server.url}/none.tar.xz` }), /answered 404/);
  });

  it('reads no more bytes than the announced size', async () => {
    server.intervene = ({ url = '' }, response) => {
      if (!url.endsWith('meta.tar.xz')) return false;
      response.writeHead(200).end(Buffer.alloc(1_000_000));
      return true;
    };
    await assert.rejects(bring(small), /is longer than \d+ bytes/);
  });
});
