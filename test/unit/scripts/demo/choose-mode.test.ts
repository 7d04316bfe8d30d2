import assert from 'node:assert/strict';

import { chooseMode } from '../../../../scripts/demo/choose-mode.ts';

const missingPrivileges = ['CAP_SYS_ADMIN'];
const usual = { requested: undefined, existing: undefined, missingPrivileges: [] };

describe('scripts/demo/choose-mode', () => {
  for (const [name, given, want] of [
    ['runs real containers where it can', {}, 'real'],
    ['simulates where a privilege is missing', { missingPrivileges }, 'simulated'],
    ['simulates on request', { requested: 'simulated' }, 'simulated'],
    ['resumes a simulated cluster as one', { existing: 'simulated' }, 'simulated'],
  ] as const)
    it(name, () => assert.equal(chooseMode({ ...usual, ...given }), want));

  for (const [name, given, want] of [
    ['to simulate a real cluster', { existing: 'real', requested: 'simulated' }, /is real.*--purge/],
    [
      'to make a simulated cluster real',
      { existing: 'simulated', requested: 'real' },
      /is simulated.*--purge/,
    ],
    [
      'to resume a real cluster without the privileges',
      { existing: 'real', missingPrivileges },
      /lacks CAP_SYS_ADMIN/,
    ],
  ] as const)
    it(`refuses ${name}`, () => assert.throws(() => chooseMode({ ...usual, ...given }), want));
});
