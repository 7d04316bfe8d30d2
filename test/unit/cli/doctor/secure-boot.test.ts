import assert from 'node:assert/strict';
import { evaluateSecureBoot } from '../../../../src/cli/doctor/evaluate-secure-boot.ts';
import { buildInstance } from '../../../support/build-objects.ts';

describe('doctor: the certificates of Secure Boot', () => {
  const old = Buffer.from('\0Microsoft Corporation UEFI CA 2011\0Microsoft Windows Production PCA 2011');
  const current = Buffer.concat([old, Buffer.from('\0Microsoft UEFI CA 2023\0Windows UEFI CA 2023')]);
  const strict = buildInstance('vm', { spec: { type: 'virtual-machine', security: { secureBoot: true } } });
  const cases = [
    ['a host without ovmf', undefined, [strict], /^$/],
    ['current ones', current, [strict], /^good: new VMs get/],
    ['old ones that no VM uses', old, [buildInstance('web')], /^good: optional: .*lacks/],
    ['old ones and a VM with Secure Boot', old, [strict], /^warning: .*lacks/],
  ] as const;
  for (const [what, template, instances, expected] of cases) {
    it(`reports ${what}`, () => {
      const findings = evaluateSecureBoot(template, instances);
      assert.match(findings.map(({ state, message }) => `${state}: ${message}`).join(), expected);
    });
  }
});
