import assert from 'node:assert/strict';
import { findInHosts } from '../../../../src/membership/links/dial-link.ts';

describe('membership/links/look-up-name', () => {
  const hosts = '# 192.0.2.9 b1\n192.0.2.1\tB1.example b1 # b2\n2001:db8::1 b1\nnonsense b3\n';
  const cases = { b1: ['192.0.2.1', '2001:db8::1'], 'b1.Example': ['192.0.2.1'], b2: [], b3: [] };
  for (const [name, want] of Object.entries(cases)) {
    it(`finds ${want.length} addresses of ${name} in the hosts file`, () => {
      assert.deepEqual(findInHosts(hosts, name), want);
    });
  }
});
