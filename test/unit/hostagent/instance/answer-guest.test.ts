import assert from 'node:assert/strict';
import { handleGuestApiRequest } from '../../../../src/hostagent/instance/lxc/guest-socket/guest-api.ts';

describe('the guest socket', () => {
  const data = { config: { 'user.a b': 'c' }, devices: { root: { type: 'disk' } } };
  const seed = { 'meta-data': 'instance-id: one\n', 'user-data': '#cloud-config\n' };

  for (const [method, url, status, body] of [
    ['GET', '/', 200, '["/1.0"]\n'],
    ['GET', '/1.0/meta-data', 200, seed['meta-data']],
    ['GET', '/1.0/config?x', 200, '["/1.0/config/cloud-init.user-data","/1.0/config/user.a b"]\n'],
    ['GET', '/1.0/config/user.a%20b', 200, 'c'],
    ['GET', '/1.0/config/cloud-init.user-data', 200, seed['user-data']],
    ['GET', '/1.0/config/user.%', 404, 'not found\n'],
    ['GET', '/1.0/config/environment.A', 403, 'not authorized\n'],
    ['GET', '/1.0/devices', 200, '{"root":{"type":"disk"}}\n'],
    ['GET', '/1.0/events', 404, 'not found\n'],
    ['PATCH', '/1.0', 405, 'the guest API is read-only\n'],
  ] as const) {
    it(`answers ${method} ${url} with ${status}`, () => {
      assert.partialDeepStrictEqual(handleGuestApiRequest(method, url, { data, seed }), { status, body });
    });
  }

  it('shows nothing once it is turned off', () => {
    assert.equal(handleGuestApiRequest('GET', '/1.0/meta-data', { data: undefined, seed }).status, 403);
  });
});
