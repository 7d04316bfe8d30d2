import assert from 'node:assert/strict';
import { adviseOnRights } from '../../../../src/reconcilers/transfer/advise.ts';

describe('reconcilers/transfer/advise', () => {
  const cases = [
    [
      'a link without a role',
      'namespaces "shop" is forbidden: User "system:link:paris" cannot get resource "namespaces"',
      /knows the other as paris.*rolebinding paris -n shop .*--user=system:link:paris"/,
    ],
    ['a quota', 'instances.muster.dev "web" is forbidden: exceeded quota', /^$/],
    ['a name that would add to the command', 'User "system:link:a --group=b" cannot get', /^$/],
  ] as const;
  for (const [what, message, want] of cases)
    it(`evaluates ${what}`, () => assert.match(adviseOnRights(message, 'shop') ?? '', want));
});
