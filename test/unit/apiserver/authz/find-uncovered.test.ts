import assert from 'node:assert/strict';
import fc from 'fast-check';
import { findUncoveredPermissions } from '../../../../src/apiserver/authz/find-uncovered-permissions.ts';
import { ruleCovers, type Attributes, type PolicyRule } from '../../../../src/apiserver/authz/policy-rule.ts';

const some = (...words: string[]) => fc.subarray(words, { maxLength: 2 });
const rules = fc.array(
  fc.record({
    verbs: some('get', 'list', '*'),
    apiGroups: some('', 'a', '*'),
    resources: some('x', 'y', 'x/log', '*/log', '*'),
    resourceNames: some('one', 'two', '*'),
    nonResourceURLs: some('/a', '/a/b', '/a*', '*'),
  }),
  { maxLength: 4 },
);

function listPermissions({
  verbs,
  apiGroups,
  resources,
  resourceNames,
  nonResourceURLs,
}: PolicyRule): Attributes[] {
  const names = resourceNames.length === 0 ? ['any other name'] : resourceNames;
  return verbs.flatMap((verb) => [
    ...nonResourceURLs.map((path) => ({ verb, path })),
    ...apiGroups.flatMap((group) =>
      resources.flatMap((whole) => {
        const [resource = '', subresource] = whole.split('/');
        return names.map((name) => ({ verb, group, resource, name, ...(subresource && { subresource }) }));
      }),
    ),
  ]);
}

describe('apiserver/authz/find-uncovered-permissions', () => {
  it('finds exactly the permissions that the authorizer would refuse', () => {
    const property = fc.property(rules, rules, (wanted, held) => {
      const refused = wanted
        .flatMap(listPermissions)
        .filter((one) => !held.some((rule) => ruleCovers(rule, one)));
      assert.equal(findUncoveredPermissions(wanted, held).length, Math.min(refused.length, 100));
    });
    fc.assert(property, { numRuns: 3_000, seed: 1 });
  });
});
