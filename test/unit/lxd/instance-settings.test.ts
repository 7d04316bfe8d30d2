import assert from 'node:assert/strict';
import { configChangeFor } from '../../../src/lxd/instance-settings.ts';

describe('lxd/instance-settings', () => {
  const served: readonly [string, string, object][] = [
    ['limits.cpu', '2', { resources: { cpus: 2 } }],
    ['limits.cpu', '0-3', { resources: { cpuSet: '0-3' } }],
    ['user.note', 'mine', { config: { 'user.note': 'mine' } }],
  ];
  for (const [key, value, want] of served) {
    it(`sets ${key}=${value}`, () => {
      assert.deepEqual(configChangeFor([[key, value]]), want);
    });
  }

  const refused: readonly [string, RegExp][] = [
    ['limits.nosuch', /no setting "limits.nosuch"; available: limits.cpu, .*, environment\.\*, user\.\*$/],
    ['limits.memroy', /no setting "limits.memroy"; did you mean limits.memory\? Available: limits.cpu, /],
    ['limits.mem', /did you mean limits.memory\?/],
    ['placement.group', /is not supported; use the field spec.placement.placementGroup$/],
    ['environment.1ST', /is not a valid environment variable/],
  ];
  for (const [key, want] of refused) {
    it(`refuses ${key}`, () => {
      assert.throws(() => configChangeFor([[key, '1']]), want);
    });
  }
});
