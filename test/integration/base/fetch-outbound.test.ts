import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { describeError } from '../../../src/base/describe-error.ts';
import { connectTcp } from '../../../src/base/net/outbound/connect-tcp.ts';
import { fetchOutbound, type OutboundInit } from '../../../src/base/net/outbound/fetch-outbound.ts';
import { useProxySettings } from '../../../src/base/net/outbound/find-proxy.ts';
import { startTinyproxy } from '../../support/servers/tinyproxy.ts';
import { createSelfSigned, startWebServer } from '../../support/servers/web-server.ts';

const echo: RequestListener = (request, response) => {
  const { method, url, headers } = request;
  void text(request).then((body) => response.end(JSON.stringify({ method, url, headers, body })));
};
interface Echo {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}
const readEcho = async (url: string, init?: OutboundInit): Promise<Echo> =>
  (await (await fetchOutbound(url, init)).json()) as Echo;
const readFailure = (url: string, init?: OutboundInit): Promise<string> =>
  fetchOutbound(url, init)
    .then((response) => response.text())
    .then(() => 'no failure', describeError);

describe('base/net/outbound/fetch-outbound', () => {
  const tls = createSelfSigned();

  it('sends a form and bytes with their length', async () => {
    await using server = await startWebServer(echo);
    const form = await readEcho(server.url, { method: 'POST', body: new URLSearchParams({ a: 'b c' }) });
    assert.equal(form.body, 'a=b+c');
    assert.match(form.headers['content-type'] ?? '', /^application\/x-www-form-urlencoded/);
    const bytes = await readEcho(server.url, { method: 'PUT', body: Buffer.alloc(1_000_000, 'a') });
    assert.deepEqual([bytes.body.length, bytes.headers['content-length']], [1_000_000, '1000000']);
  });

  it('trusts caBundle, and reports the TLS error when caBundle is not set', async () => {
    await using server = await startWebServer(echo, tls);
    assert.equal((await readEcho(`${server.url}/a?b`, { caBundle: tls.cert })).url, '/a?b');
    assert.match(
      await readFailure(`${server.url}/a?signature`),
      /\/a: TLS handshake .*: self-signed certificate$/,
    );
  });

  it('decodes gzip only on request, and limits the decoded size', async () => {
    const packed = gzipSync(Buffer.alloc(1_000_000));
    await using server = await startWebServer(({ url }, response) => {
      response.writeHead(200, { 'content-encoding': 'gzip' }).end(url === '/bad' ? 'plain text' : packed);
    });
    assert.deepEqual(Buffer.from(await (await fetchOutbound(server.url)).arrayBuffer()), packed);
    assert.equal((await (await fetchOutbound(server.url, { gzip: true })).text()).length, 1_000_000);
    assert.match(
      await readFailure(server.url, { gzip: true, maxBytes: 999_999 }),
      /larger than 999999 bytes/,
    );
    assert.match(await readFailure(`${server.url}/bad`, { gzip: true }), /not valid gzip/);
  });

  it('times out on a stalled server, before and during the response body', async () => {
    await using server = await startWebServer(({ url }, response) => url === '/body' && response.write('a'));
    for (const path of ['/', '/body'])
      assert.match(await readFailure(server.url + path, { idleMs: 500 }), /sent nothing for 500 ms/);
  });

  it('closes the connection when the body is cancelled or the signal aborts', async () => {
    const closed: Promise<unknown>[] = [];
    await using server = await startWebServer((_, response) => {
      closed.push(once(response, 'close'));
      response.write('a');
    });
    await (await fetchOutbound(server.url)).body?.cancel();
    const abort = new AbortController();
    const response = await fetchOutbound(server.url, { signal: abort.signal });
    abort.abort(new Error('enough'));
    await assert.rejects(response.text(), /enough/);
    assert.equal((await Promise.all(closed)).length, 2);
  });

  it('follows redirects without credentials, and never out of https', async () => {
    await using target = await startWebServer(echo);
    const redirect: RequestListener = (_, response) =>
      response.writeHead(302, { location: target.url }).end();
    await using plain = await startWebServer(redirect);
    await using secured = await startWebServer(redirect, tls);
    const { headers } = await readEcho(plain.url, { headers: { authorization: 'x' } });
    assert.equal(headers['authorization'], undefined);
    assert.equal((await fetchOutbound(plain.url, { redirect: 'manual', method: 'HEAD' })).status, 302);
    assert.match(await readFailure(plain.url, { redirect: 'error' }), /302, a redirect/);
    assert.match(await readFailure(secured.url, { caBundle: tls.cert }), /redirects to http:/);
  });

  it('tries every address, and names each failure', async () => {
    await using server = await startWebServer(echo);
    const connect = (...addresses: string[]) =>
      connectTcp(
        addresses.map((address) => ({ address, family: 4 })),
        server.port,
        new AbortController().signal,
      );
    const socket = await connect('127.0.0.2', '127.0.0.1');
    assert.equal(socket.remoteAddress, '127.0.0.1');
    socket.destroy();
    assert.match(
      await connect('127.0.0.2', '127.0.0.3').then(String, describeError),
      /REFUSED 127.0.0.2.*; .*127.0.0.3/,
    );
  });

  it('goes through a real proxy, whose password reaches neither the server nor an error', async () => {
    const login = { username: 'ann', password: 'hunter2' };
    await using proxy = await startTinyproxy({ login, hosts: '127.0.0.1 a.muster.test' });
    await using plain = await startWebServer(echo);
    await using secured = await startWebServer(echo, tls);
    const urls = [`http://a.muster.test:${plain.port}/a`, `https://a.muster.test:${secured.port}/a`];
    const settings = { http: proxy.url, https: proxy.url, ignoreHosts: [] };
    using _right = useProxySettings(() => ({ ...settings, readCredentials: () => login }));
    for (const url of urls) {
      const { headers } = await readEcho(url, { caBundle: tls.cert });
      assert.deepEqual([headers['host'], headers['proxy-authorization']], [new URL(url).host, undefined]);
    }
    assert.deepEqual(await proxy.listRequests(), [
      `GET ${urls[0] ?? ''}`,
      `CONNECT a.muster.test:${secured.port}`,
    ]);
    using _none = useProxySettings(() => settings);
    for (const url of urls)
      assert.match(await readFailure(url), /answered 407 for .*: it requires credentials$/);
    using _wrong = useProxySettings(() => ({
      ...settings,
      readCredentials: () => ({ ...login, password: 'hunter3' }),
    }));
    assert.match(await readFailure(urls[1] ?? ''), /^[^h]*https:(?!.*hunter).*it rejected the credentials$/);
  });
});
