import assert from 'node:assert/strict';
import { canonicalIp } from '../../../src/base/net/canonical-ip.ts';

describe('base/net/canonical-ip', () => {
  const cases: readonly [string, string][] = [
    ['FD77:0071:0::0100', 'fd77:71::100'],
    ['2001:db8:0:0:0:0:0:1', '2001:db8::1'],
    ['fd42:0000:0000:0000:0000:0000:100.100.100.100%a', 'fd42::6464:6464'],
    ['192.0.2.1', '192.0.2.1'],
  ];
  for (const [given, expected] of cases) {
    it(`normalizes ${given} to ${expected}`, () => {
      assert.equal(canonicalIp(given), expected);
    });
  }
});
