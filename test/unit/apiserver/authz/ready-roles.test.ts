import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadAll } from 'js-yaml';
import { createAuthorizer, type Authorizer } from '../../../../src/apiserver/authz/authorizer.ts';
import { createPolicyCache } from '../../../../src/apiserver/authz/policy-cache.ts';
import { findUncoveredPermissions } from '../../../../src/apiserver/authz/find-uncovered-permissions.ts';
import { buildInstanceRules, findRole } from '../../../../src/cli/auth/predefined-roles.ts';
import { createInMemoryStore } from '../../../support/consensus/in-memory-store.ts';
import { readDefinitions } from '../../../support/kinds.ts';

const manifests = join(import.meta.dirname, '../../../../manifests/default');
const ofNamespace = ['viewer', 'operator', 'manager'] as const;
const ofCluster = [...ofNamespace, 'admin'] as const;

type Word = (typeof ofCluster)[number] | 'nobody';
/** The least role that reads it and that writes it: of a namespace, then of the cluster. */
type Least = readonly [Word, Word, Word, Word];

const workload: Least = ['viewer', 'operator', 'viewer', 'operator'];
const limit: Least = ['viewer', 'nobody', 'viewer', 'manager'];
const ofAll = (writer: Word): Least => ['nobody', 'nobody', 'viewer', writer];

const kinds: Readonly<Record<string, Least>> = {
  backuprestores: ofAll('admin'),
  backupschedules: ofAll('admin'),
  cephclusters: ofAll('admin'),
  cephdisks: ofAll('admin'),
  clustergroups: ofAll('manager'),
  clusterlinks: ofAll('admin'),
  clusters: ofAll('admin'),
  disruptionbudgets: workload,
  fencedevices: ofAll('admin'),
  gitrepositories: ['viewer', 'operator', 'viewer', 'admin'],
  identities: ofAll('admin'),
  imageremotes: ofAll('manager'),
  images: workload,
  instances: workload,
  instancesets: workload,
  maintenancereviews: ofAll('operator'),
  members: ofAll('admin'),
  networkacls: workload,
  networkaddresssets: workload,
  networkforwards: workload,
  networkports: ['viewer', 'nobody', 'viewer', 'admin'],
  networks: ofAll('manager'),
  networkzones: ofAll('manager'),
  notifiers: ofAll('admin'),
  operations: workload,
  placementgroups: workload,
  profiles: workload,
  replicators: workload,
  restorepoints: ['viewer', 'nobody', 'viewer', 'admin'],
  restrictions: limit,
  sessions: ofAll('admin'),
  snapshots: workload,
  storagepools: ofAll('manager'),
  storagevolumes: workload,
  transfers: workload,
  trashitems: ['viewer', 'nobody', 'viewer', 'operator'],
};

describe('apiserver/authz: the predefined roles', () => {
  const definitions = readDefinitions().map(({ kind }) => kind);
  let authorizer: Authorizer;

  before(async () => {
    const store = createInMemoryStore();
    const put = (place: string, object: object) => {
      const key = `/registry/rbac.authorization.k8s.io/${place}`;
      const value = Buffer.from(JSON.stringify(object));
      return store.commit({ conditions: [], operations: [{ kind: 'put', key, value }] });
    };
    const objects = readdirSync(manifests).flatMap((file) =>
      loadAll(readFileSync(join(manifests, file), 'utf8')),
    );
    for (const object of objects as { kind: string; metadata: { name: string } }[]) {
      if (object.kind === 'ClusterRole') await put(`clusterroles/${object.metadata.name}`, object);
    }
    const bind = (name: string, roleRef: object) => ({
      metadata: { name },
      subjects: [{ kind: 'User', name }],
      roleRef,
    });
    for (const word of ofCluster) await put(`clusterrolebindings/${word}`, bind(word, findRole(word, {})));
    for (const word of ofNamespace)
      await put(`rolebindings/blue/${word}`, bind(`blue-${word}`, findRole(word, { namespace: 'blue' })));
    authorizer = createAuthorizer(createPolicyCache(store));
  });

  /** Also makes sure that each role has what the one before it has. */
  function findLeast(
    verbs: readonly string[],
    group: string,
    name: string,
    isNamespaced = true,
  ): readonly Word[] {
    const [resource = '', subresource] = name.split('/');
    const asked = {
      group,
      resource,
      ...(subresource && { subresource }),
      ...(isNamespaced && { namespace: 'blue' }),
    };
    return [ofNamespace, ofCluster].map((words) => {
      const user = (word: Word) => ({ name: words === ofCluster ? word : `blue-${word}`, groups: [] });
      const may = words.filter((word) =>
        verbs.every((verb) => authorizer.decide(user(word), { ...asked, verb }).isAllowed),
      );
      assert.deepEqual(may, words.slice(words.length - may.length));
      return may[0] ?? 'nobody';
    });
  }

  function findAll(group: string, resource: string, isNamespaced = true): readonly unknown[] {
    const read = findLeast(['get', 'list', 'watch'], group, resource, isNamespaced);
    const write = findLeast(['create', 'update', 'patch', 'delete'], group, resource, isNamespaced);
    assert.deepEqual(findLeast(['create'], group, resource, isNamespaced), write);
    return [read[0], write[0], read[1], write[1]];
  }

  it('cover every kind', () => {
    assert.deepEqual(Object.keys(kinds), definitions.map(({ plural }) => plural).toSorted());
  });

  for (const { group, plural, namespaced } of definitions) {
    it(plural, () => {
      assert.deepEqual(findAll(group, plural, namespaced), kinds[plural]);
      assert.deepEqual(findLeast(['patch'], group, `${plural}/status`, namespaced), ['nobody', 'admin']);
    });
  }

  for (const [group, resource, want] of [
    ['', 'secrets', ['operator', 'operator', 'admin', 'admin']],
    ['', 'configmaps', ['viewer', 'operator', 'viewer', 'admin']],
    ['', 'serviceaccounts', ['viewer', 'manager', 'viewer', 'admin']],
    ['', 'namespaces', limit],
    ['', 'resourcequotas', limit],
    ['', 'limitranges', limit],
    ['rbac.authorization.k8s.io', 'rolebindings', ['manager', 'manager', 'viewer', 'admin']],
  ] as const) {
    it(resource, () => assert.deepEqual(findAll(group, resource), want));
  }

  for (const [verb, resource, ...want] of [
    ['get', 'instances/state', 'viewer', 'viewer'],
    ['create', 'instances/exec', 'operator', 'operator'],
    ['get', 'instances/files', 'operator', 'operator'],
    ['get', 'snapshots/content', 'operator', 'operator'],
    ['update', 'instances/transfer', 'nobody', 'admin'],
    ['use', 'clusterlinks', 'nobody', 'admin'],
    ['get', 'clusterlinks/proxy', 'nobody', 'admin'],
    ['patch', 'members', 'nobody', 'operator'],
    ['create', 'identities/certificate', 'nobody', 'admin'],
    ['list', 'permissions', 'manager', 'viewer'],
    ['list', 'auditevents', 'manager', 'manager'],
  ] as const) {
    it(`${verb} ${resource}`, () => assert.deepEqual(findLeast([verb], 'muster.dev', resource), want));
  }

  it('let the manager of a namespace grant every instance role', () => {
    const rules = ['viewer', 'user', 'operator', 'manager']
      .flatMap((word) => buildInstanceRules(word, 'web'))
      .map((rule) => ({ apiGroups: [], resources: [], resourceNames: [], nonResourceURLs: [], ...rule }));
    assert(rules.length > 20);
    assert.deepEqual(
      findUncoveredPermissions(rules, authorizer.rulesFor({ name: 'blue-manager', groups: [] }, 'blue')),
      [],
    );
  });
});
