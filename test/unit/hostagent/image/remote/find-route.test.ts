import assert from 'node:assert/strict';
import { mayProxyResolve } from '../../../../../src/hostagent/image/remote/find-route.ts';

describe('hostagent/image/remote: mayProxyResolve', () => {
  it('lets a remote redirect to a mirror over https', () =>
    assert(mayProxyResolve(new URL('https://mirror.example.com/a'), 'remote')));
  it('does not let the proxy resolve a host name that a tenant chose', () =>
    assert(!mayProxyResolve(new URL('https://mirror.example.com/a'), 'tenant')));
  for (const url of [
    'http://a.example.com',
    'https://a.example.com:8443',
    'https://wiki',
    'https://wiki.',
    'https://a.internal.',
    'https://a.localhost',
  ]) {
    it(`refuses ${url}`, () => assert(!mayProxyResolve(new URL(url), 'remote')));
  }
});
