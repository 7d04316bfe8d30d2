import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { OutgoingHttpHeaders } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import type { Image } from '../../../src/api/generated/image.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { describeError } from '../../../src/base/describe-error.ts';
import { useProxySettings } from '../../../src/base/net/outbound/find-proxy.ts';
import { mebibyte } from '../../../src/base/sizes.ts';
import { HostError } from '../../../src/hostagent/exec/host-error.ts';
import { createSourceOpener } from '../../../src/hostagent/image/open-source.ts';
import {
  downloadUnlessRejected,
  type RejectedDownloads,
} from '../../../src/hostagent/image/rejected-sources.ts';
import { startTinyproxy } from '../../support/servers/tinyproxy.ts';
import { startWebServer, type WebServer } from '../../support/servers/web-server.ts';

const { signal } = new AbortController();
const content = gzipSync('an image');
const hex = (start: string): string => start.padEnd(64, '0');

function describeProduct(start: string, more: object = {}, type = 'container'): object {
  const item = {
    ftype: 'incus_combined.tar.gz',
    path: 'image',
    size: content.length,
    sha256: hex(start),
    combined_type: type,
  };
  return { arch: 'amd64', versions: { '20260101': { items: { item } } }, ...more };
}

describe('hostagent/image: the index of a remote', () => {
  let server: WebServer;
  let url: string;
  let files: Map<
    string,
    { readonly body: Buffer | string; readonly headers?: OutgoingHttpHeaders; readonly status?: number }
  >;
  /** The name and status of each response; `probe` for a range. */
  let log: string[];
  let aheadMs: number;

  const publish = (products: readonly object[], headers: OutgoingHttpHeaders = {}): void =>
    void files.set('list', { body: JSON.stringify({ products }), headers });
  const buildImage = (source: Image['spec']['source'], status: Image['status'] = {}): Image => ({
    apiVersion: '',
    kind: '',
    metadata: { name: 'os' },
    spec: { source },
    status,
  });
  function open(image: Image) {
    const remote = { apiVersion: '', kind: '', metadata: { name: 'ours' }, spec: { url } };
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };
    return createSourceOpener({
      web: { clock, listRemotes: () => [remote] },
      importDirectory: '',
      architecture: 'x86_64',
      takeUpload: () => undefined,
      publish: () => Promise.reject(new Error('no snapshots')),
    })(image, undefined, () => undefined, signal);
  }
  const find = (alias: string, status?: Image['status']) =>
    open(buildImage({ remote: 'ours', alias }, status));
  const findDigest = (alias: string, status?: Image['status']): Promise<string | undefined> =>
    find(alias, status).then(({ digest }) => digest?.replace(/^sha256:|0+$/g, ''), describeError);
  const logOf = (name: string): readonly string[] => log.filter((line) => line.startsWith(name));

  before(async () => {
    server = await startWebServer(({ url: path = '', headers: asked }, response) => {
      const name = path.split('/').at(-1) ?? '';
      const { body, headers = {}, status = 200 } = files.get(name) ?? { body: '', status: 404 };
      const condition = asked['if-none-match'] ?? asked['if-modified-since'];
      const isSame = condition !== undefined && condition === (headers.etag ?? headers['last-modified']);
      log.push(`${name} ${asked.range === undefined ? (isSame ? 304 : status) : 'probe'}`);
      response.writeHead(isSame ? 304 : status, headers).end(body);
    });
  });
  beforeEach(() => {
    [url, log, aheadMs] = [`${server.url}/${randomUUID()}`, [], 0];
    const index = { index: { images: { datatype: 'image-downloads', path: 'list' } } };
    files = new Map([
      ['index.json', { body: JSON.stringify(index) }],
      ['image', { body: content }],
    ]);
  });
  after(() => server[Symbol.asyncDispose]());

  const validators = [
    [{ etag: '"1"' }, { etag: '"2"' }],
    [{ 'last-modified': new Date(0).toUTCString() }, { 'last-modified': new Date(1_000).toUTCString() }],
  ] as const;
  for (const [first, second] of validators) {
    it(`is downloaded once, and revalidated by ${Object.keys(first).join()}`, async () => {
      publish([describeProduct('a1', { aliases: 'os' })], first);
      assert.deepEqual(await Promise.all([findDigest('os'), findDigest('os')]), ['a1', 'a1']);
      publish([describeProduct('a2', { aliases: 'os' })], second);
      assert.equal(await findDigest('os'), 'a2');
      assert.deepEqual(logOf('list'), ['list 200', 'list 304', 'list 200']);
    });
  }

  it('is cached for a minute without ETag or Last-Modified, except for an update or a missing alias', async () => {
    const change = (start: string, aliases = 'os'): void => publish([describeProduct(start, { aliases })]);
    change('a1');
    await find('os');
    change('a2');
    assert.equal(await findDigest('os'), 'a1');
    aheadMs = 61_000;
    assert.equal(await findDigest('os'), 'a2');
    change('a3');
    assert.equal(await findDigest('os', { digest: `sha256:${hex('a2')}` }), 'a3');
    change('a4', 'new');
    assert.equal(await findDigest('new'), 'a4');
  });

  it('may have 128 MiB after decompression, and no more', async () => {
    const list = JSON.stringify({ products: [describeProduct('a1', { aliases: 'os' })] });
    const publishPadded = (bytes: number): void => {
      const body = gzipSync(Buffer.alloc(bytes, ' ').fill(list, 0, list.length), { level: 1 });
      files.set('list', { body, headers: { 'content-encoding': 'gzip' } });
    };
    publishPadded(128 * mebibyte + 1);
    assert.match((await findDigest('os')) ?? '', /larger than 134217728 bytes/);
    publishPadded(128 * mebibyte);
    assert.equal(await findDigest('os'), 'a1');
  });

  it('finds a fingerprint by a unique prefix, after any alias', async () => {
    publish([
      describeProduct('ab1', { arch: 'arm64' }),
      describeProduct('ab2'),
      describeProduct('ab2'),
      describeProduct('cd', { aliases: 'a' }),
      describeProduct('ef', {}, 'virtual-machine'),
    ]);
    assert.deepEqual(await Promise.all([hex('ab1'), 'AB2', 'a'].map((word) => findDigest(word))), [
      'ab1',
      'ab2',
      'cd',
    ]);
    assert.match((await findDigest('ab')) ?? '', /2 fingerprints start with it/);
    assert.match((await findDigest('ef')) ?? '', /fingerprint of a VM image: pass --vm/);
    assert.equal(await findDigest('cd', { digest: `sha256:${hex('cd9')}` }), 'cd9');
  });

  it('passes on the image requirements of a simplestreams product', async () => {
    publish([describeProduct('a1', { requirements: { cgroup: 'v2', secureboot: false, odd: {} } })]);
    assert.deepEqual((await find('a1')).properties, {
      'requirements.cgroup': 'v2',
      'requirements.secureboot': 'false',
    });
  });

  it('leaves an image byte-exact that its server labels as gzip-encoded', async () => {
    files.set('image', { body: content, headers: { 'content-encoding': 'gzip' } });
    const source = await open(buildImage({ url: `${url}/image` }));
    assert.deepEqual(await buffer(await source.open(signal)), content);
  });

  it('blocks non-public addresses also when a proxy is used', async () => {
    await using proxy = await startTinyproxy({ hosts: '127.0.0.1 images.muster.test' });
    using _ = useProxySettings(() => ({ http: proxy.url, ignoreHosts: [] }));
    url = url.replace('127.0.0.1', 'images.muster.test');
    publish([describeProduct('a1')]);
    files.set('image', { body: '', status: 302, headers: { location: `${server.url}/secret` } });
    for (const source of [await find('a1'), await open(buildImage({ url: `${server.url}/secret` }))])
      await assert.rejects(buffer(await source.open(signal)), /127.0.0.1 is not on the public Internet/);
    assert.deepEqual(
      await proxy.listRequests(),
      ['streams/v1/index.json', 'list', 'image'].map((path) => `GET ${url}/${path}`),
    );
  });

  for (const kind of ['remote', 'url']) {
    it(`downloads an unusable image of a ${kind} again only when it has changed`, async () => {
      publish([describeProduct('a1')]);
      const image = buildImage(kind === 'url' ? { url: `${url}/image` } : { remote: 'ours', alias: 'a1' });
      const rejections: RejectedDownloads = new Map();
      const attempt = async (failure: HostError): Promise<string> => {
        const source = await open(image);
        const download = async (): Promise<never> => {
          await buffer(await source.open(signal));
          throw failure;
        };
        return downloadUnlessRejected(rejections, { image, source }, download, signal).catch(describeError);
      };
      const unusable = new HostError('NotSupported', 'it is damaged');
      files.delete('image');
      assert.match(await attempt(unusable), /answered 404$/);
      files.set('image', { body: content, headers: { etag: '"1"' } });
      assert.match(await attempt(new HostError('NoSpace', 'the disk is full')), /full$/);
      for (const etag of ['"1"', '"1"', '"2"']) {
        files.set('image', { body: content, headers: { etag } });
        assert.match(await attempt(unusable), /it is damaged; this failure is permanent/);
      }
      assert.deepEqual(
        logOf('image').map((line) => line.split(' ')[1]),
        ['404', '200', '200', 'probe', 'probe', '200'],
      );
    });
  }
});
