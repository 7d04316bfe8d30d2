import assert from 'node:assert/strict';
import type { NetworkACL } from '../../../../src/api/generated/network-acl.ts';
import {
  aclReadyStep,
  addressSetReadyStep,
  requireNetworkAclsStep,
} from '../../../../src/reconcilers/policy/completeness.ts';
import { buildNetwork, runStep } from '../../../support/build-objects.ts';
import { buildAcl, buildAddressSet } from '../../../support/policy/cast.ts';

describe('reconcilers/policy/completeness', () => {
  const sets = [buildAddressSet('shop/good', ['10.0.0.0/8']), buildAddressSet('shop/bad', ['10.0.0.0/33'])];
  const to = (addressSet: string) => ({
    rules: [{ action: 'Allow' as const, to: [{ addressSet }, { instanceSelector: {} }] }],
  });
  const ports = Array.from({ length: 1_001 }, (_, index) => ({ port: index + 1 }));
  const cases: readonly (readonly [NetworkACL['spec'], RegExp, string?])[] = [
    [{}, /^settled/, 'it has no effect: it has neither ingress nor egress'],
    [
      { ingress: { defaultAction: 'Drop' }, egress: to('good') },
      /^settled/,
      'ingress: 0 rules, then Drop; egress: 1 rule, then Reject',
    ],
    [{ egress: to('nope') }, /AddressSetNotFound.*nope/],
    [{ egress: to('bad') }, /AddressSetNotFound.*bad/],
    [{ ingress: { rules: [{ action: 'Allow' }, { action: 'Allow', ports }] } }, /TooManyRules/],
    [{ ingress: { rules: [{ action: 'Allow' }] } }, /^settled/],
  ];
  for (const [spec, want, message] of cases) {
    it(`says of an ACL: ${message ?? want.source}`, async () => {
      const draft = { ...buildAcl('shop/a', spec), status: {} };
      const deps = {
        getAddressSet: (name: string) => sets.find(({ metadata }) => metadata.name === name),
        countNics: () => 1,
      };
      assert.match(await runStep(aclReadyStep, draft, deps), want);
      if (message !== undefined)
        assert.deepEqual(aclReadyStep.run(draft, deps, AbortSignal.abort()), { kind: 'settled', message });
    });
  }

  it('names an invalid entry of an address set', async () => {
    const all = [...sets, { ...buildAddressSet('shop/empty', []), spec: {} }];
    const outcomes = await Promise.all(
      all.map((set) => runStep(addressSetReadyStep, { ...set, status: {} }, undefined)),
    );
    assert.match(outcomes.join('\n'), /^settled.*\nblocked.*"10.0.0.0\/33".*\nsettled/);
  });

  it('keeps a network from being ready while an ACL of it is missing', async () => {
    const deps = { hasAcl: (name: string) => name === 'base' };
    assert.equal(await runStep(requireNetworkAclsStep, buildNetwork('lan'), deps), 'settled');
    const outcome = await runStep(
      requireNetworkAclsStep,
      buildNetwork('lan', { spec: { acls: ['base', 'nope'] } }),
      deps,
    );
    assert.match(outcome, /NetworkACL nope does not exist in namespace muster-system/);
  });
});
