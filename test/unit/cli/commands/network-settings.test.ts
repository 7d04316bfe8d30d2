import assert from 'node:assert/strict';
import { formatSetting, withSettings } from '../../../../src/cli/commands/network-settings.ts';

describe('cli/commands/network-settings', () => {
  const cases: readonly (readonly [key: string, text: string, target?: string])[] = [
    ['ipv4.nat', 'false'],
    ['peers', 'red,blue'],
    ['parent', 'eth0'],
    ['parent', 'eth1', 'n1'],
    ['user.note', 'ours'],
  ];
  for (const [key, text, target] of cases) {
    it(`gives back ${key}=${text}, and nothing before it is set`, () => {
      assert.equal(formatSetting({ type: 'bridge' }, key, target), '');
      assert.equal(
        formatSetting(withSettings({ type: 'bridge' }, new Map([[key, text]]), target), key, target),
        text,
      );
    });
  }

  it('refuses a member for whom nothing is set', () => {
    for (const values of [{}, { 'bridge.mtu': '1400', 'ipv4.nat': 'true' }])
      assert.throws(
        () => withSettings({ type: 'bridge' }, new Map(Object.entries(values)), 'n1'),
        /leave --target out/,
      );
  });
});
