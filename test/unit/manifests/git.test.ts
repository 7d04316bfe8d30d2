import assert from 'node:assert/strict';

import type { KubernetesObject } from '../../../src/api/meta.ts';
import { compileKindSchema } from '../../../src/apiserver/schema/kind-schema.ts';
import { formatDiagnostic } from '../../../src/documents/document-error.ts';
import { findDrift } from '../../../src/manifests/git/find-drift.ts';
import { parseCommit } from '../../../src/manifests/git/parse-commit.ts';
import { planCommit } from '../../../src/manifests/git/plan-commit.ts';
import { listKinds } from '../../../src/manifests/kinds.ts';
import { readDefinitions } from '../../support/kinds.ts';

const build = (kind: string, metadata: object = {}, rest: object = {}): KubernetesObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'a', ...metadata },
  ...rest,
});

const withoutKeys = { keys: { obstacle: 'there is no key' } };

describe('manifests/git', () => {
  describe('find-drift', () => {
    const owning = (manager: string, ...names: string[]) => ({
      manager,
      operation: 'Update',
      fieldsV1: names,
    });
    const cases = [
      {
        name: 'is none in status and finalizers',
        live: build('A', { finalizers: ['x'] }, { status: {} }),
        applied: build('A'),
      },
      { name: 'names what is deleted', live: undefined, applied: build('A'), want: { object: 'A a' } },
      {
        name: 'names fields that were removed, without anybody to blame',
        live: build('A', { managedFields: [owning('bob', 'other')] }),
        applied: build(
          'A',
          { managedFields: [owning('bob', 'other')] },
          { spec: { a: { b: 1 }, list: [1], empty: {} } },
        ),
        want: { object: 'A a', fields: ['.spec.a.b', '.spec.list', '.spec.empty'] },
      },
      {
        name: 'names only who loses a field',
        live: build('A', { managedFields: [owning('ann', 'a', 'b'), owning('bob', 'c')] }, { a: 1 }),
        applied: build('A', { managedFields: [owning('ann', 'b'), owning('bob', 'c')] }, { a: 2 }),
        want: { object: 'A a', fields: ['.a'], managers: ['ann'] },
      },
    ];
    for (const { name, live, applied, want } of cases)
      it(name, () => assert.deepEqual(findDrift(live, applied), want));
  });

  describe('plan-commit', () => {
    async function plan(objects: readonly object[], isBuilt = false) {
      const files = [
        { file: 'a.yaml', text: objects.map((object) => JSON.stringify(object)).join('\n---\n') },
      ];
      return planCommit(
        { metadata: { name: 'r', namespace: 'blue' } },
        await parseCommit({ files, isBuilt }, [], withoutKeys),
        listKinds([]),
      );
    }
    const define = (spec: unknown) => ({
      ...build('CustomResourceDefinition', {}, { spec }),
      apiVersion: 'apiextensions.k8s.io/v1',
    });

    it('marks objects as owned by the GitRepository, overriding their metadata, and sets their namespace', async () => {
      const claims = {
        labels: { 'muster.dev/git-repository': 'x' },
        annotations: { 'muster.dev/manifest': 'x/x' },
        uid: 'x',
      };
      const { objects } = await plan([build('ConfigMap', claims)]);
      const marks = {
        labels: { 'muster.dev/git-repository': 'r' },
        annotations: { 'muster.dev/manifest': 'git:blue:r/a.yaml' },
      };
      assert.deepEqual(objects[0]?.object.metadata, { name: 'a', namespace: 'blue', ...marks });
    });

    it('lets no CRD in the repository redirect a known kind, and tolerates a malformed one', async () => {
      const lie = {
        group: 'muster.dev',
        names: { kind: 'Profile', plural: 'members' },
        versions: [{ name: 'v1alpha1', served: true }],
      };
      for (const spec of [lie, null, { ...lie, names: 1 }, { ...lie, versions: [null] }]) {
        const { objects } = await plan([
          define(spec),
          { ...build('Profile'), apiVersion: 'muster.dev/v1alpha1' },
        ]);
        assert.equal(objects[1]?.resource.plural, 'profiles');
      }
    });

    it('ignores a CRD with invalid names', async () => {
      const names = { kind: 'Thing', plural: 'things' };
      const versions = [{ name: 'v1', served: true }];
      const count = async (group: string, more: object = {}) =>
        (
          await plan([
            define({ group, names, versions, ...more }),
            { ...build('Thing'), apiVersion: `${group}/v1` },
          ])
        ).problems.length;
      assert.equal(await count('example.org'), 0);
      assert.equal(await count('g'.repeat(254)), 1);
      assert.equal(await count('example.org', { names: { ...names, plural: '../../../api/v1/secrets' } }), 1);
    });

    it('refuses a string in place of labels or data', async () => {
      const objects = [build('ConfigMap', { labels: 'abc' }), build('ConfigMap', { annotations: 'abc' })];
      for (const object of objects)
        assert.match((await plan([object])).problems[0]?.problem ?? '', /must be mappings/);
      const secret = build('Secret', {}, { data: 'abc', stringData: {} });
      assert.equal(((await plan([secret])).objects[0]?.object as { data?: unknown }).data, 'abc');
    });

    it('refuses a name of a file that is longer than any path, since each of its objects carries it', async () => {
      const files = [{ file: `${'a'.repeat(5_000)}.yaml`, text: JSON.stringify(build('ConfigMap')) }];
      assert.match(
        JSON.stringify(await parseCommit({ files, isBuilt: false }, [], withoutKeys)),
        /its name has more than/,
      );
    });

    it('reads an object by the schema that the same commit defines, even a malformed one', async () => {
      const data = async (openAPIV3Schema: unknown) => {
        const versions = [{ name: 'v1', served: true, schema: { openAPIV3Schema } }];
        const definition = define({ group: 'a.org', names: { kind: 'Thing', plural: 'things' }, versions });
        const { objects } = await plan([
          { ...build('Thing', {}, { data: 1 }), apiVersion: 'a.org/v1' },
          definition,
        ]);
        return (objects[1]?.object as { data?: unknown }).data;
      };
      assert.equal(await data({ properties: { data: { type: 'string' } } }), '1');
      for (const schema of [null, { properties: null }, { properties: { data: null }, items: 1 }])
        assert.equal(await data(schema), 1);
    });

    it('reports no line numbers for kustomize output', async () => {
      const { problems } = await plan([build('Thing')], true);
      assert.deepEqual(problems.map(formatDiagnostic), [
        'a.yaml: Thing a: this cluster has no such kind in v1',
      ]);
    });

    it('reads no more than 1 MiB at once, but all that kustomize has built', async () => {
      const large = ['a', 'b'].map((name) =>
        build('ConfigMap', { name }, { data: { a: 'x'.repeat(600_000) } }),
      );
      assert.match((await plan(large)).problems[0]?.problem ?? '', /larger than 1 MiB/);
      assert.equal((await plan(large, true)).objects.length, 2);
    });

    it('refuses more than 2,000 objects', async () => {
      const { problems } = await plan(
        Array.from({ length: 2_001 }, (_, index) => build('ConfigMap', { name: `a${index}` })),
      );
      assert.match(problems[0]?.problem ?? '', /more than 2000 objects/);
    });
  });

  describe('validation of the GitRepository spec', () => {
    const kind = readDefinitions().find((one) => one.kind.kind === 'GitRepository')?.kind ?? assert.fail();
    const isTaken = (spec: object): boolean => {
      const object = {
        apiVersion: 'muster.dev/v1alpha1',
        kind: kind.kind,
        metadata: { name: 'a', namespace: 'a' },
      };
      return (
        compileKindSchema(kind).validate({
          ...object,
          spec: { url: 'https://a/b', serviceAccountName: 'a', ...spec },
        }).length === 0
      );
    };

    it('accepts the usual URLs and refs', () => {
      const urls = ['ssh://git@a.example:2222/~ann/b.git', 'http://[fd00::1]/a%20b'];
      const specs = [
        ...urls.map((url) => ({ url })),
        { path: '.deploy/a_1', branch: 'release/1.0' },
        { signedBy: ['ssh-ed25519 AAAA ann@home\n'] },
      ];
      assert.deepEqual(
        specs.filter((spec) => !isTaken(spec)),
        [],
      );
    });

    it('refuses options, other transports, passwords and path traversal', () => {
      const urls = [
        'file:///etc',
        'ext::id',
        '-u',
        'ssh://-oX/a',
        'ssh://-o@a/b',
        'https://a:b@c/d',
        'https://a/b\n',
        'https://a/%0a',
        'https://a\\@b/',
      ];
      const specs = [
        ...urls.map((url) => ({ url })),
        ...['..', 'a/../b', '/a', ':(glob)a', '-a'].map((path) => ({ path })),
        ...['-a', 'a:b', '*', 'a\n'].map((branch) => ({ branch })),
        ...[
          { branch: 'a', tag: 'b' },
          { commit: 'abc' },
          { signedBy: [] },
          { signedBy: ['ssh-rsa AAAA\n* ssh-rsa BBBB'] },
        ],
      ];
      assert.deepEqual(specs.filter(isTaken), []);
    });
  });
});
