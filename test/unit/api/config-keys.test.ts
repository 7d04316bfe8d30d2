import assert from 'node:assert/strict';

import { findConfigProblems, instanceConfigPrefixes } from '../../../src/api/instance/config-keys.ts';

describe('api/instance/config-keys', () => {
  const cases = [
    { keys: [], prefixes: instanceConfigPrefixes, want: [] },
    { keys: ['user.a', 'environment.HTTP_PROXY'], prefixes: instanceConfigPrefixes, want: [] },
    {
      keys: ['limits.memory', 'raw.apparmor'],
      prefixes: instanceConfigPrefixes,
      want: [
        'the config key "limits.memory" is not supported; use the field spec.resources.memory',
        'the config key "raw.apparmor" is not supported by this release; keys begin with "environment." or "user."',
      ],
    },
    {
      keys: ['user.', 'environment.1ST'],
      prefixes: instanceConfigPrefixes,
      want: [
        'the config key "environment.1ST" is not a valid environment variable name: use letters, digits, underscores, dots and dashes, and begin with a letter or an underscore',
        'the config key "user." is not supported by this release; keys begin with "environment." or "user."',
      ],
    },
    {
      keys: ['environment.A'],
      prefixes: ['user.'],
      want: ['the config key "environment.A" is not supported by this release; keys begin with "user."'],
    },
  ];
  for (const { keys, prefixes, want } of cases) {
    it(`finds ${want.length} problems in ${JSON.stringify(keys)} given the prefixes ${prefixes.join(' and ')}`, () => {
      const config = Object.fromEntries(keys.map((key) => [key, 'x']));
      assert.deepEqual(findConfigProblems(config, prefixes), want);
    });
  }
});
