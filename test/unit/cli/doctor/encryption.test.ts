import assert from 'node:assert/strict';
import type { MemberStatus } from '../../../../src/api/generated/member.ts';
import { evaluateEncryption } from '../../../../src/cli/doctor/evaluate-encryption.ts';
import { buildHost } from '../../../support/controllers/placement-world.ts';

function evaluate(...reports: readonly MemberStatus['encryption'][]): readonly string[] {
  const members = reports.map((encryption, index) => buildHost(`n${index + 1}`, { status: { encryption } }));
  return evaluateEncryption(members, []).map(({ state, message }) => `${state}: ${message}`);
}

describe('cli/doctor: encryption', () => {
  it('reports nothing while nothing is encrypted', () => {
    assert.deepEqual(evaluate({ dataDirectory: 'Plain', swap: 'Plain' }, undefined), []);
  });

  it('lists unencrypted or unreported storage once any member uses encryption', () => {
    assert.deepEqual(
      evaluate(
        { dataDirectory: 'Encrypted', swap: 'Plain' },
        { dataDirectory: 'Plain', swap: 'Plain' },
        undefined,
      ),
      [
        'warning: swap on n1, n2 is not encrypted',
        'warning: the data directory on n2 is not encrypted',
        'unknown: not checked: the data directory on n3',
      ],
    );
  });
});
