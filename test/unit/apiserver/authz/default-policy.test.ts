import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadAll } from 'js-yaml';
import { createPolicyCache } from '../../../../src/apiserver/authz/policy-cache.ts';
import { findUncoveredPermissions } from '../../../../src/apiserver/authz/find-uncovered-permissions.ts';
import { createInMemoryStore } from '../../../support/consensus/in-memory-store.ts';

const manifest = join(import.meta.dirname, '../../../../manifests/default/20-roles.yaml');

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
}

describe('apiserver/authz/default-policy', () => {
  for (const name of ['admin', 'edit', 'view', 'muster:git-planner']) {
    it(`gives ${name} the same rights before its manifest is applied as after`, async () => {
      const store = createInMemoryStore();
      const policies = createPolicyCache(store);
      const role = { kind: 'ClusterRole', name };
      const before = policies.rulesOf(role, undefined) ?? [];
      for (const object of loadAll(readFileSync(manifest, 'utf8')) as Manifest[]) {
        if (object.kind !== 'ClusterRole') continue;
        const key = `/registry/rbac.authorization.k8s.io/clusterroles/${object.metadata.name}`;
        const operation = { kind: 'put', key, value: Buffer.from(JSON.stringify(object)) } as const;
        await store.commit({ conditions: [], operations: [operation] });
      }
      const after = policies.rulesOf(role, undefined) ?? [];
      assert.deepEqual(
        [findUncoveredPermissions(before, after), findUncoveredPermissions(after, before)],
        [[], []],
      );
    });
  }
});
