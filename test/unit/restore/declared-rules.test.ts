import assert from 'node:assert/strict';
import { copyLabelsAndAnnotations } from '../../../src/api/copy-labels-and-annotations.ts';
import { markRules } from '../../../src/api/generated/marks.ts';
import { referenceFields } from '../../../src/api/generated/references.ts';
import { identityOf, buildIdentityAnnotation, matchRecordedIdentity } from '../../../src/api/identity.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { findReferences, isDependency } from '../../../src/api/references/find-references.ts';
import { planRestore } from '../../../src/restore/plan/plan-restore.ts';
import { buildReferrer } from '../../support/references.ts';

const build = (
  kind: string,
  name: string,
  fields: { metadata?: object; spec?: object; status?: object } = {},
) => ({
  kind,
  spec: {},
  ...fields,
  metadata: { namespace: 'shop', name, uid: `uid-${name}`, ...fields.metadata },
});
const root = { type: 'disk', disk: { path: '/', pool: 'local' } };
const disks: Record<string, object> = {
  Instance: { spec: { devices: { root } } },
  StorageVolume: { spec: { pool: 'local' } },
};
const buildDisk = (kind: string, name: string, metadata = {}) =>
  build(kind, name, { ...disks[kind], metadata, status: { member: 'n1', imageDigest: 'any', path: '/any' } });

/** Plans the restore of the first object. */
function restore(
  objects: [KubernetesObject, ...KubernetesObject[]],
  present: KubernetesObject[] = [],
  request = {},
) {
  const [{ kind, metadata }] = objects;
  const plan = planRestore({
    request: { of: { kind, namespace: 'shop', name: metadata.name }, ...request },
    namespace: 'shop',
    contents: { objects, items: objects.map((one) => ({ ...one.metadata, digest: 'sha256:0123456789' })) },
    present: [build('Namespace', 'shop'), build('Profile', 'default'), ...present],
    instances: present.filter((one) => one.kind === 'Instance'),
    members: [
      build('Member', 'n1', {
        spec: { groups: ['old'].filter(() => present.length > 0) },
        status: { state: 'Online' },
      }),
    ],
    pools: [build('StoragePool', 'local'), ...present.filter((one) => one.kind === 'StoragePool')],
    featureLevel: 6,
  });
  return { ...plan, object: [...plan.instances, ...plan.volumes][0].object };
}

describe('restore: each reference of an instance', () => {
  for (const field of referenceFields.Instance.filter(isDependency)) {
    const title = field.path.join('.');
    const { spec } = buildReferrer('Instance', field, 'old');
    const instance = build('Instance', 'db', { spec: { ...spec, devices: { ...spec.devices, root } } });
    const target = buildDisk(field.kinds[0], 'old');
    const read = ({ object }: { object: KubernetesObject }) =>
      findReferences(object, (one) => one === field)[0]?.targets[0].name;

    it(`${title} is kept if its target exists`, () =>
      assert.equal(read(restore([instance], [target], { keepVolumes: true })), 'old'));

    const checks = {
      require: () => assert.throws(() => restore([instance]), new RegExp(`lacks: ${field.kinds[0]} old`)),
      drop: () =>
        assert.deepEqual([read(restore([instance])), restore([instance]).notes.length], [undefined, 1]),
      note: () => assert.deepEqual([read(restore([instance])), restore([instance]).notes.length], ['old', 1]),
      rewrite: () => assert.equal(read(restore([instance, target], [target])), 'db-old'),
    };
    if (field.restore !== undefined) it(`${title} gets the rule "${field.restore}"`, checks[field.restore]);
  }
});

describe('restore: each label and annotation', () => {
  for (const [key, rules] of markRules)
    it(`${key} survives a copy and a restore as declared`, () => {
      const volume = buildDisk('StorageVolume', 'data', { labels: { [key]: 'kept' } });
      const results = [
        copyLabelsAndAnnotations(volume.metadata),
        restore([volume]).object.metadata,
        restore([volume], [], { to: { name: 'other' } }).object.metadata,
      ];
      assert.deepEqual(
        results.map(({ labels }) => key in labels),
        [rules.copy === 'keep', rules.restore !== 'drop', rules.restore === 'keep'],
      );
    });
});

for (const kind of Object.keys(disks))
  describe(`restore: the identity of each ${kind}`, () => {
    const first = buildDisk(kind, 'db');
    const record = { name: 'db', identity: identityOf(first.metadata) };
    const renamed = buildDisk(kind, 'main', { annotations: buildIdentityAnnotation('main', first.metadata) });
    const namesake = buildDisk(kind, 'db', { uid: 'later' });
    const identityAfter = (...asked: [KubernetesObject[]?, object?]) =>
      identityOf({ ...restore([first], ...asked).object.metadata, uid: 'later' });

    it('is inherited by the object that replaces the original', () =>
      assert.equal(identityAfter(), record.identity));

    it('is not inherited by a copy, or by another object with the same name', () => {
      assert.equal(identityAfter([], { to: { name: 'copy' } }), 'later');
      assert.equal(identityAfter([renamed]), 'later');
      assert.equal(identityAfter([namesake], { overwrite: true }), 'later');
      assert.equal(identityOf({ ...renamed.metadata, name: 'copy', uid: 'later' }), 'later');
    });

    it('determines which object a record belongs to after the name is reused', () => {
      assert.equal(matchRecordedIdentity(record, 'main', [renamed, namesake]), 'own');
      assert.equal(matchRecordedIdentity(record, 'db', [renamed, namesake]), undefined);
      assert.equal(matchRecordedIdentity(record, 'db', [namesake]), 'namesake');
      assert.equal(matchRecordedIdentity(record, 'db', []), 'own');
    });
  });
