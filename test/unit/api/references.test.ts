import assert from 'node:assert/strict';
import { buildReferencesModule } from '../../../scripts/generate/build-references-module.ts';
import type { InstanceSet } from '../../../src/api/generated/instance-set.ts';
import { referenceFields } from '../../../src/api/generated/references.ts';
import { withTemplateRevision, hashTemplate } from '../../../src/api/instance/instance-set.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { isDependency, resourceOfKind } from '../../../src/api/references/find-references.ts';
import {
  listKindsAffectedByRename,
  renameReferencesIn,
} from '../../../src/api/references/rename-references-in.ts';
import { warnOfDependencies } from '../../../src/apiserver/admission/dependency-warnings.ts';
import { buildReferrer, listSchemas, storeObjects } from '../../support/references.ts';
import { readDefinitions } from '../../support/kinds.ts';
import { listFields as listSchemaFields } from '../../support/odd-values/vary-field.ts';
import { valueAt } from '../../../src/base/json-object.ts';

const renamable = ['ClusterGroup', 'Instance', 'Member', 'Namespace', 'Network', 'NetworkACL', 'Profile'];
/** Such a network cannot be renamed. */
const refusingRenames = ['Network spec.ovn.uplink', 'NetworkForward spec.network'];

describe('api: each reference that the schemas declare', () => {
  for (const [kind, fields] of Object.entries(referenceFields))
    for (const field of fields)
      for (const targetKind of field.kinds) {
        const title = `${kind} ${field.path.join('.')}`;
        const { apiVersion, namespaced } = resourceOfKind(targetKind);
        const metadata = { name: 'old', ...(namespaced && { namespace: field.namespace ?? 'shop' }) };
        const target = { apiVersion, kind: targetKind, metadata };
        const object = buildReferrer(kind, field, 'old');

        if (field.rename === 'follow')
          it(`${title} follows the rename of its ${targetKind}, and of nothing else`, () => {
            const from = { ...metadata, kind: targetKind };
            assert(listKindsAffectedByRename(targetKind).includes(resourceOfKind(kind)));
            const renamed = renameReferencesIn(object, { from, to: 'new' });
            assert.deepEqual({ ...renamed, metadata: object.metadata }, buildReferrer(kind, field, 'new'));
            for (const other of [{ name: 'older' }, { namespace: 'other' }, { kind: 'Session' }])
              assert.equal(renameReferencesIn(object, { from: { ...from, ...other }, to: 'new' }), object);
            for (const [index, schema] of listSchemas(kind, field.path).entries()) {
              const frozen = new RegExp(
                `== oldSelf($| |\\.\\??${field.path[index]?.replace('*', '-')}\\b(?!\\.))`,
              );
              for (const { rule } of (schema['x-kubernetes-validations'] ?? []) as { rule: string }[])
                assert.doesNotMatch(rule, frozen);
            }
          });

        if (isDependency(field))
          it(`${title} gives a Warning if its ${targetKind} is missing or is deleted`, () => {
            const warn = (
              stored: KubernetesObject[],
              write: Parameters<typeof warnOfDependencies>[1],
              mayGet = true,
            ) => warnOfDependencies(storeObjects(stored), write, () => mayGet).join();
            assert.match(warn([], { object }), /names .* "old", which does not exist/);
            assert.equal(warn([target], { object }), '');
            assert.equal(warn([], { object }, false), '');
            const doomed = { ...target, metadata: { ...metadata, deletionTimestamp: 'now' } };
            assert.match(warn([doomed], { object }), /names .* "old", which is being deleted/);
            const deletion = { stored: target, object: doomed };
            assert.match(warn([object], deletion), new RegExp(`is used by ${kind} (shop/)?user;`));
            assert.match(warn([object], deletion, false), /is used by objects that you may not read/);
            assert.equal(warn([buildReferrer(kind, field, 'other')], deletion), '');
            if (renamable.includes(targetKind) && !refusingRenames.includes(title))
              assert.equal(field.rename, 'follow');
          });
      }
});

describe('api: references inside other objects', () => {
  const renameMember = <T extends KubernetesObject>(object: T, name: string, to: string) =>
    renameReferencesIn(object, { from: { kind: 'Member', name }, to });
  const pinned = (member: string, image = 'debian') => ({ spec: { image, placement: { member } } });

  it('keeps the version of each template of a set through renames, so that no replica is replaced', () => {
    const build = (template: object): InstanceSet => ({
      kind: 'InstanceSet',
      metadata: { namespace: 'shop' },
      spec: { template },
    });
    const revisions = [pinned('a', 'alpine'), pinned('a')].map((template) => ({
      template,
      hash: hashTemplate(build(template)),
    }));
    const set = renameMember(
      renameMember({ ...build(pinned('a')), status: { revisions } }, 'a', 'b'),
      'b',
      'c',
    );
    assert.deepEqual(set.spec.template, pinned('c'));
    for (const member of ['a', 'b', 'c'])
      assert.equal(hashTemplate({ ...set, spec: { template: pinned(member) } }), revisions[1].hash);
    assert.notEqual(hashTemplate({ ...set, spec: { template: pinned('d') } }), revisions[1].hash);
    const former = withTemplateRevision(set, revisions[0].hash);
    assert.deepEqual(
      [former.spec.template, hashTemplate(former)],
      [pinned('c', 'alpine'), revisions[0].hash],
    );
  });

  it('renames the member in the manifest of a trash item', () => {
    const build = (member: string) => ({
      kind: 'TrashItem',
      metadata: {},
      spec: { member, manifest: JSON.stringify({ kind: 'Instance', metadata: {}, ...pinned(member) }) },
    });
    assert.deepEqual(renameMember(build('a'), 'a', 'b'), build('b'));
  });

  for (const [declared, lacking] of [
    [undefined, 'a valid x-muster-ref'],
    [{ kind: 'Unknown' }, 'a valid x-muster-ref'],
    [{ kind: 'Secret', rename: 'maybe' }, 'a valid x-muster-ref'],
    [{ kind: 'Secret', right: 'read' }, 'a valid x-muster-ref'],
    [{ kind: 'Secret' }, 'a right'],
  ] as const)
    it(`refuses a new text field that is declared as ${JSON.stringify(declared)}`, () => {
      const spec = { properties: { owner: { type: 'string', 'x-muster-ref': declared } } };
      const crd = {
        spec: {
          names: { kind: 'Thing' },
          versions: [{ schema: { openAPIV3Schema: { properties: { spec } } } }],
        },
      };
      assert.throws(
        () => buildReferencesModule([{ file: 'thing.yaml', crd }]),
        new RegExp(`spec.owner needs ${lacking}`),
      );
    });

  it("declares the Restriction's check for every member, group, network and pool that a tenant can name", () => {
    const restricted = ['ClusterGroup', 'Member', 'Network', 'StoragePool'];
    const notByTenants = ['NetworkPort', 'Restriction', 'TrashItem'];
    const unchecked = readDefinitions()
      .filter(({ kind }) => kind.namespaced && !notByTenants.includes(kind.kind))
      .flatMap(({ kind }) =>
        listSchemaFields(kind.schema.properties?.['spec'] ?? {}).flatMap(({ path, schema }) => {
          const [target, right] = ['kind', 'right'].map((key) => valueAt(schema, ['x-muster-ref', key]));
          const isRestricted = restricted.includes(String(target));
          return isRestricted === (right === 'restriction') ? [] : [kind.kind, ...path].join('.');
        }),
      );
    assert.deepEqual(unchecked, []);
  });
});
