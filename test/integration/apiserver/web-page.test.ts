import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StreamedSubresource } from '../../../src/apiserver/subresources/streamed-subresource.ts';
import { openSocket, startWebBench, type WebBench } from '../../support/apiserver/web-bench.ts';

const maps = '/api/v1/namespaces/default/configmaps';
const guestFile: StreamedSubresource = {
  group: '',
  plural: 'configmaps',
  name: 'file',
  verbs: ['get'],
  handle({ response }) {
    response.end('<script>alert(1)</script>');
    return Promise.resolve();
  },
};

describe('apiserver: serving the web page, and cross-site requests', function () {
  this.timeout(60_000);
  let bench: WebBench;
  let directory = '';
  const get = (path: string, headers = {}) => bench.browser.send('GET', path, undefined, headers);
  const big = 'x'.repeat(200_000);

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-web-'));
    bench = await startWebBench({ webDirectory: join(directory, 'web'), subresources: [guestFile] });
    writeFileSync(join(directory, 'secret'), 'secret');
  });
  beforeEach(() => {
    mkdirSync(join(directory, 'web/assets/folder'), { recursive: true });
    const files = { 'a-1.js': 'plain', 'a-1.js.gz': big, 'a-1.js.br': 'br', 'b-2.css': 'css' };
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(directory, 'web/assets', name), text);
    writeFileSync(join(directory, 'web/index.html'), '__NONCE__ __NONCE__');
  });
  after(async () => {
    await bench.close();
    rmSync(directory, { recursive: true });
  });

  it('serves the page at every path, with a new nonce each time', async () => {
    const nonces = new Set();
    for (const path of ['/ui/', '/ui/instances/default/web?tab=log', '/ui/sessionsX']) {
      const { code, text, headers } = await get(path);
      const [nonce = '', second] = text.split(' ');
      assert.deepEqual([code, second, headers['cache-control']], [200, nonce, 'no-store']);
      assert.ok(String(headers['content-security-policy']).includes(`style-src 'self' 'nonce-${nonce}';`));
      nonces.add(nonce);
    }
    assert.equal(nonces.size, 3);
  });

  it('redirects a browser to the page, and returns the path list to other clients', async () => {
    assert.equal((await get('/', { accept: 'text/html,*/*' })).headers['location'], '/ui/');
    assert.equal((await get('/ui?a=b')).headers['location'], '/ui/?a=b');
    assert.match((await bench.admin.send('GET', '/')).text, /"paths"/);
  });

  for (const [name, accepted, want] of [
    ['a-1.js', 'gzip, deflate, br', ['br', 'br']],
    ['a-1.js', 'gzip, br;q=0', ['gzip', big]],
    ['a-1.js', 'identity', [undefined, 'plain']],
    ['b-2.css', 'br', [undefined, 'css']],
  ] as const) {
    it(`serves ${name} to a client that accepts ${accepted}`, async () => {
      const { text, headers } = await get(`/ui/assets/${name}`, { 'accept-encoding': accepted });
      assert.deepEqual([headers['content-encoding'], text], want);
      assert.match(String(headers['cache-control']), /immutable/);
    });
  }

  it("serves no file other than the web page's assets", async () => {
    for (const name of ['', 'none.js', 'folder', '..%2f..%2fsecret', '..%5csecret', 'a%00', 'x'.repeat(999)])
      assert.equal((await get(`/ui/assets/${name}`)).code, 404, name);
  });

  it('picks up changes to the asset directory without a restart, and reports when it is missing', async () => {
    writeFileSync(join(directory, 'web/index.html'), 'new');
    assert.equal((await get('/ui/')).text, 'new');
    rmSync(join(directory, 'web'), { recursive: true });
    assert.match((await get('/ui/')).text, /built without the web page/);
  });

  it('refuses cross-site requests, regardless of the credential', async () => {
    const cookie = await bench.cookieFor();
    const own = bench.server.url;
    for (const [headers, want] of [
      [{}, 200],
      [{ 'sec-fetch-site': 'same-origin', origin: own }, 200],
      [{ 'sec-fetch-site': 'none' }, 200],
      [{ 'sec-fetch-site': 'same-site' }, 403],
      [{ 'sec-fetch-site': 'cross-site', origin: own }, 403],
      [{ origin: 'null' }, 403],
      [{ origin: 'https://127.0.0.1:1' }, 403],
      [{ origin: own.replace('https', 'http') }, 403],
    ] as const) {
      const answers = [await bench.admin.send('GET', maps, undefined, headers)];
      answers.push(await get(maps, { ...headers, cookie }), await get('/ui/session', { ...headers, cookie }));
      assert.deepEqual([headers, ...answers.map(({ code }) => code)], [headers, want, want, want]);
    }
    const foreign = { 'sec-fetch-site': 'cross-site' };
    assert.equal((await get('/ui/instances', foreign)).code, 200);
    assert.equal((await bench.admin.send('POST', '/ui/codes', undefined, foreign)).code, 403);
  });

  it('lets only its own page open a WebSocket', async () => {
    const { url, adminTls } = bench.server;
    const certified = { ca: adminTls.caPem, cert: adminTls.certPem, key: adminTls.keyPem };
    for (const login of [certified, { ca: adminTls.caPem, headers: { cookie: await bench.cookieFor() } }]) {
      const open = (origin: string) => openSocket(`${url}${maps}?watch=1`, { ...login, origin });
      await assert.rejects(open('https://other.example'), /403/);
      (await open(url)).socket.close();
    }
  });

  it("accepts the http origin of Python's WebSocket, but not from a browser", async () => {
    const { url, adminTls } = bench.server;
    const certified = { ca: adminTls.caPem, cert: adminTls.certPem, key: adminTls.keyPem };
    const plain = url.replace('https', 'http');
    const open = (origin: string, headers = {}) =>
      openSocket(`${url}${maps}?watch=1`, { ...certified, origin, headers });
    (await open(plain)).socket.close();
    for (const origin of ['http://other.example', 'http://127.0.0.1:1', 'null'])
      await assert.rejects(open(origin), /403/);
    for (const headers of [
      { 'user-agent': 'Mozilla/5.0' },
      { 'accept-language': 'en' },
      { 'cache-control': 'no-cache' },
      { pragma: 'no-cache' },
      { 'sec-fetch-site': 'same-origin' },
      { cookie: await bench.cookieFor() },
    ])
      await assert.rejects(open(plain, headers), /403/);
  });

  it("never serves a guest's content as HTML", async () => {
    await bench.admin.send('POST', maps, { metadata: { name: 'guest' } });
    const { code, headers } = await bench.admin.send('GET', `${maps}/guest/file`);
    assert.deepEqual(
      [code, headers['content-disposition'], headers['content-security-policy']],
      [200, 'attachment', 'sandbox'],
    );
  });
});
