import assert from 'node:assert/strict';
import { formatSetting, withLxdConfigKeys } from '../../../src/lxd/network-settings.ts';

describe('lxd/network-settings', () => {
  const cases: readonly (readonly [key: string, text: string, target?: string])[] = [
    ['ipv4.nat', 'false'],
    ['peers', 'red,blue'],
    ['security.acls', 'apart'],
    ['ipv4.dhcp.expiry', '600'],
    ['bgp.ipv4.nexthop', '192.0.2.7', 'n1'],
    ['parent', 'eth0'],
    ['parent', 'eth1', 'n1'],
    ['user.note', 'ours'],
  ];
  for (const [key, text, target] of cases) {
    it(`reads back ${key}=${text}, and returns nothing before it is set`, () => {
      assert.equal(formatSetting({ type: 'bridge' }, key, target), '');
      assert.equal(
        formatSetting(withLxdConfigKeys({ type: 'bridge' }, new Map([[key, text]]), target), key, target),
        text,
      );
    });
  }

  it('accepts a duration with a unit, and an empty value for the default', () => {
    const values = new Map(Object.entries({ 'ipv4.dhcp.expiry': '2h', peers: '' }));
    const { ipv4, peers } = withLxdConfigKeys({ type: 'bridge', peers: ['red'] }, values, undefined);
    assert.deepEqual([ipv4?.dhcpExpirySeconds, peers], [7_200, undefined]);
  });

  it('refuses --target if no member-specific key is given', () => {
    for (const values of [{}, { 'bridge.mtu': '1400', 'ipv4.nat': 'true' }])
      assert.throws(
        () => withLxdConfigKeys({ type: 'bridge' }, new Map(Object.entries(values)), 'n1'),
        /omit --target/,
      );
  });
});
