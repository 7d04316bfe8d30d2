import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { S3mini } from 's3mini';
import { readBucketAccess } from '../../../src/backup/open-backup-store.ts';
import { signRequest, type S3Request } from '../../../src/backup/s3-sign.ts';
import { openS3Store } from '../../../src/backup/s3-store.ts';

type Call = 'abort' | 'complete' | 'create' | 'delete' | 'get' | 'head' | 'list' | 'part' | 'put';
type Reply = string | ((response: ServerResponse) => void);

const keys = { accessKeyId: 'id', secretAccessKey: 'secret' };
const partBytes = 16 * 1024 * 1024;
const chunks = Array.from({ length: 540 }, (_, index) => Buffer.alloc(60_000 + ((index * 7_919) % 9_000)));
const diskBytes = chunks.reduce((sum, { length }) => sum + length, 0);
const formatError = (code: string): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n   \n<Error><Code>${code}</Code><Message>Details.</Message></Error>`;
const usualReplies: Partial<Record<Call, string>> = {
  create: '<InitiateMultipartUploadResult><UploadId>u1</UploadId></InitiateMultipartUploadResult>',
  complete: '  <CompleteMultipartUploadResult><ETag>"e-3"</ETag></CompleteMultipartUploadResult>',
  list: '<ListBucketResult><Contents><Key>f/disk</Key></Contents></ListBucketResult>',
};

function classify({ method, url = '' }: IncomingMessage): Call {
  const isOfUpload = url.includes('uploadId=');
  if (method === 'PUT') return isOfUpload ? 'part' : 'put';
  if (method === 'POST') return isOfUpload ? 'complete' : 'create';
  if (method === 'DELETE') return isOfUpload ? 'abort' : 'delete';
  if (method === 'HEAD') return 'head';
  return url.includes('list-type') ? 'list' : 'get';
}

describe('backup/s3-store', function () {
  this.timeout(60_000);
  const { signal } = new AbortController();
  let server: Server;
  let place = '';
  let replies: Partial<Record<Call, Reply[]>> = {};
  let seen: { readonly call: Call; readonly bytes: number; readonly request: IncomingMessage }[] = [];

  before(async () => {
    server = createServer((request, response) => {
      void buffer(request).then(({ length }) => {
        const call = classify(request);
        seen.push({ call, bytes: length, request });
        const reply = replies[call]?.shift() ?? usualReplies[call] ?? '';
        if (typeof reply === 'string') response.writeHead(200, { etag: '"e"' }).end(reply);
        else reply(response);
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    place = `http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`;
  });
  beforeEach(() => {
    [replies, seen] = [{}, []];
  });
  after(() => server.close());

  const writeDisk = (backupStore = openS3Store(place, keys)) =>
    backupStore.write('f', 'disk', Readable.from(chunks), signal);
  const listCalls = (): string => seen.flatMap(({ call }) => (call === 'part' ? [] : [call])).join(' ');

  it('sends parts of equal size', async () => {
    await writeDisk();
    const sizes = seen.filter(({ call }) => call === 'part').map(({ bytes }) => bytes);
    assert.deepEqual(sizes, [partBytes, partBytes, diskBytes - 2 * partBytes]);
    assert.equal(listCalls(), 'create complete');
  });

  for (const [what, reply] of [
    ['InternalError inside a 200', formatError('InternalError')],
    ['a 200 that ends before the result', '<?xml version="1.0"?>\n   '],
    ['a 503', (response: ServerResponse) => response.writeHead(503).end()],
  ] as const)
    it(`retries the completion of a multipart upload after ${what}`, async () => {
      replies = { complete: [reply] };
      await writeDisk();
      assert.equal(listCalls(), 'create complete complete');
    });

  it('fails and aborts the upload after a permanent error inside a 200', async () => {
    replies = { complete: [formatError('InvalidPart')] };
    await assert.rejects(writeDisk(), /200 with the error InvalidPart: Details\./);
    assert.equal(listCalls(), 'create complete abort');
  });

  it('fails and aborts the upload when a transient error persists', async () => {
    replies = { complete: Array.from({ length: 3 }, () => formatError('SlowDown')) };
    await assert.rejects(writeDisk(), /SlowDown/);
    assert.equal(listCalls(), 'create complete complete complete abort');
  });

  it('succeeds after a lost answer only if the object is there', async () => {
    const loseAnswer = (bytes: number): typeof replies => ({
      complete: [(response) => response.destroy(), formatError('NoSuchUpload')],
      head: [(response) => response.writeHead(200, { 'content-length': bytes }).end()],
    });
    replies = loseAnswer(diskBytes);
    await writeDisk();
    replies = loseAnswer(1);
    await assert.rejects(writeDisk(), /NoSuchUpload/);
  });

  it('notices an error inside the 200 of any other call, but not in the content of a file', async () => {
    const backupStore = openS3Store(place, keys);
    const denied = formatError('AccessDenied');
    replies = { list: [denied], put: [denied], delete: [denied], part: [denied], get: [denied] };
    await assert.rejects(backupStore.listDirectories(signal), /AccessDenied/);
    await assert.rejects(
      backupStore.write('f', 'label', Readable.from([Buffer.of(1)]), signal),
      /AccessDenied/,
    );
    await assert.rejects(backupStore.remove('f', 'label', signal), /AccessDenied/);
    await assert.rejects(writeDisk(), /AccessDenied/);
    assert.equal(await text((await backupStore.open('f', 'label', signal)) ?? Readable.from([])), denied);
  });

  it('sends a signed session token with every call', async () => {
    const variables = {
      AWS_ACCESS_KEY_ID: 'id',
      AWS_SECRET_ACCESS_KEY: 'secret',
      AWS_SESSION_TOKEN: 'to/ken=',
    };
    const backupStore = openS3Store(place, readBucketAccess(variables));
    replies = { complete: [formatError('InvalidPart')] };
    await assert.rejects(writeDisk(backupStore), /InvalidPart/);
    await backupStore.write('f', 'label', Readable.from([]), signal);
    assert.deepEqual(
      (await backupStore.listTree('f', signal)).map(({ path }) => path),
      ['disk'],
    );
    await text((await backupStore.open('f', 'label', signal)) ?? Readable.from([]));
    await backupStore.remove('f', 'label', signal);
    assert.equal(listCalls(), 'create complete abort put list get delete');
    for (const { request } of seen) {
      assert.equal(request.headers['x-amz-security-token'], 'to/ken=');
      assert.match(request.headers.authorization ?? '', /SignedHeaders=\S*;x-amz-security-token,/);
    }
  });

  it('signs a session token as s3mini does in the calls that take extra headers', async () => {
    const requests: S3Request[] = [];
    const bucket = new S3mini({
      ...keys,
      endpoint: place,
      region: 'eu-west-1',
      fetch(url, { method = 'GET', headers } = {}) {
        requests.push({
          method,
          url: new URL(url instanceof Request ? url.url : url),
          headers: new Headers(headers),
        });
        return Promise.resolve(new Response(''));
      },
    });
    const token = { 'x-amz-security-token': 'to/ken=' };
    await bucket.uploadPart('of rome/ü+(1)', 'a b/~=', 'x', 2, {}, undefined, token);
    const [signed] = requests;
    assert.ok(signed);
    const headers = new Headers(signed.headers);
    headers.delete('x-amz-security-token');
    headers.delete('authorization');
    const access = { ...keys, region: bucket.region, sessionToken: 'to/ken=' };
    assert.deepEqual([...signRequest({ ...signed, headers }, access)], [...signed.headers]);
  });

  it('retries a truncated listing, which a prune would mistake for the complete list of snapshots', async () => {
    const entry = (name: string): string => `<Contents><Key>f/${name}</Key><Size>1</Size></Contents>`;
    const start = `<ListBucketResult>${entry('a')}`;
    for (const cut of [start, '']) {
      replies = { list: [cut, `${start}${entry('b')}</ListBucketResult>`] };
      assert.equal((await openS3Store(place, keys).listTree('f', signal)).length, 2);
    }
    replies = { list: ['<ListBucketResult xmlns="x"/>'] };
    assert.deepEqual(await openS3Store(place, keys).listTree('f', signal), []);
  });

  it('reads no bytes beyond the end of a truncated file, as in a directory', async () => {
    replies = { get: [(response) => response.writeHead(416).end(formatError('InvalidRange'))] };
    const read = await openS3Store(place, keys).open('f', 'pack', signal, { start: 100, end: 200 });
    assert.equal(await text(read ?? assert.fail()), '');
  });

  it('refuses a malformed session token without quoting it', () => {
    assert.throws(
      () => openS3Store(place, { ...keys, sessionToken: 'a\nb' }),
      /has spaces or characters outside ASCII$/,
    );
  });
});
