import assert from 'node:assert/strict';
import {
  chooseProxy,
  type Environment,
  type ProxySettings,
} from '../../../src/base/net/outbound/choose-proxy.ts';

const choose = (url: string, settings: ProxySettings, env: Environment = {}): string | undefined =>
  chooseProxy(new URL(url), settings, env)?.origin;

describe('base/net/outbound/choose-proxy', () => {
  it('prefers the setting, then the lower-case variable, then the upper-case one, by scheme', () => {
    const env = {
      https_proxy: 'lower:1',
      HTTPS_PROXY: 'upper:1',
      http_proxy: '',
      HTTP_PROXY: 'https://plain:1/',
    };
    assert.equal(choose('https://a.test', { https: 'http://set:1' }, env), 'http://set:1');
    assert.equal(choose('https://a.test', { http: 'http://set:1' }, env), 'http://lower:1');
    assert.equal(choose('http://a.test', {}, env), 'https://plain:1');
    assert.equal(choose('http://a.test', { https: 'http://set:1' }), undefined);
  });

  const entries: readonly (readonly [entry: string, direct: string, proxied?: string])[] = [
    ['*', 'a.test'],
    ['a.test', 'b.A.test.', 'ba.test'],
    ['.a.test', 'a.test', 'a.test.b'],
    ['*.a.test', 'b.a.test', 'b.test'],
    ['a.test:443', 'a.test', 'a.test:8443'],
    ['10.0.0.5', '10.0.0.5:8443', '110.0.0.5'],
    ['10.0.0.0/8', '10.9.9.9', '11.0.0.1'],
    ['fd00::/8', '[fd00::1]', '[fe00::1]'],
    ['[fd00::1]:443', '[fd00:0::1]', '[fd00::1]:444'],
  ];
  for (const [entry, direct, proxied] of entries) {
    it(`bypasses the proxy for ${entry}`, () => {
      const https = 'http://p:1';
      assert.equal(choose(`https://${direct}`, { https, ignoreHosts: [entry] }), undefined);
      assert.equal(choose(`https://${direct}`, { https }, { NO_PROXY: `x.test, ${entry},` }), undefined);
      if (proxied === undefined) return;
      assert.equal(choose(`https://${proxied}`, { https }, { no_proxy: `${entry},` }), https);
    });
  }

  it('sends loopback only to a proxy on the same host', () => {
    for (const host of ['localhost', '127.0.0.9', '[::1]']) {
      assert.equal(choose(`http://${host}`, { http: 'http://p:1' }), undefined);
      assert.equal(choose(`http://${host}`, { http: 'http://127.0.0.1:1' }), 'http://127.0.0.1:1');
    }
  });

  it('keeps proxy credentials separate, and never sends the Secret to a proxy from an environment variable', () => {
    const readCredentials = () => ({ username: 'set', password: 'x' });
    const env = { http_proxy: 'http://ann:p%40ss@p:1' };
    assert.deepEqual(chooseProxy(new URL('http://a.test'), { readCredentials }, env), {
      origin: 'http://p:1',
      credentials: { username: 'ann', password: 'p@ss' },
    });
  });

  it('names an invalid variable without quoting it', () => {
    for (const value of ['socks5://ann:hunter2@p:1', 'http://ann:12/hunter2@p:1', 'http://ann:hunter2%@p'])
      assert.throws(() => choose('https://a.test', {}, { HTTPS_PROXY: value }), {
        message: 'the variable HTTPS_PROXY is not a valid proxy; write http://HOST:PORT or https://HOST:PORT',
      });
  });
});
