import assert from 'node:assert/strict';
import { linkProxyPath } from '../../../../src/api/link/link.ts';
import { parseRequestInfo } from '../../../../src/apiserver/http/request-info.ts';
import {
  proxyResponseHeaders,
  proxyRequestHeaders,
  proxiedPathOf,
} from '../../../../src/membership/links/proxy-to-linked-cluster.ts';

const proxy = linkProxyPath('b');
const web = '/apis/muster.dev/v1alpha1/namespaces/default/instances/web';

describe('membership/links/proxied-head', () => {
  const targets = [
    { target: `${proxy}${web}?watch=1`, path: `${web}?watch=1`, verb: 'get' },
    { target: proxy, path: '/', verb: 'get' },
    { target: `${proxy}${web}/exec`, path: `${web}/exec`, verb: 'create' },
    { target: `${proxy}//${web}/log/../%65xec`, path: `${web}/%65xec`, verb: 'create' },
    { target: `${proxy}${proxy}${web}/exec`, path: `${proxy}${web}/exec`, verb: 'create' },
  ];
  for (const { target, path, verb } of targets) {
    it(`requires the verb ${verb} for ${target}`, () => {
      const info = parseRequestInfo('GET', new URL(`https://localhost${target}`));
      assert.deepEqual([proxiedPathOf(target), info?.verb], [path, verb]);
    });
  }

  it('forwards no header that identifies the caller', () => {
    const headers = {
      authorization: 'Bearer x',
      cookie: 'a=b',
      'impersonate-user': 'root',
      'muster-leader-term': '3',
      'content-length': '5',
      accept: '*/*',
      'muster-metadata-bytes': '7',
    };
    assert.deepEqual(proxyRequestHeaders(headers, { hasBody: false, isUpgrade: false }), {
      accept: '*/*',
      'muster-metadata-bytes': '7',
    });
  });

  it('strips response headers that would let the linked cluster control the client', () => {
    const headers = {
      location: '/api',
      'set-cookie': ['a=b'],
      'content-type': 'text/html',
      'content-security-policy': '',
    };
    assert.deepEqual(proxyResponseHeaders(headers), {
      'content-type': 'text/html',
      'content-security-policy': 'sandbox',
      'x-content-type-options': 'nosniff',
    });
  });
});
