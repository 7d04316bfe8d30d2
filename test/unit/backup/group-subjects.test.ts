import assert from 'node:assert/strict';
import type { Instance, InstanceDevice } from '../../../src/api/generated/instance.ts';
import type { Profile } from '../../../src/api/generated/profile.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { groupSubjects, interleaveByNamespace } from '../../../src/backup/capture/group-subjects.ts';
import { listItemsToBackUp } from '../../../src/backup/list-items-to-back-up.ts';

const apiVersion = 'muster.dev/v1alpha1';
const named = (name: string) => ({ name, namespace: 'default', uid: `uid-${name}` });
const attach = (names: readonly string[], readOnly = false): Record<string, InstanceDevice> =>
  Object.fromEntries(
    names.map((name) => [name, { type: 'disk', disk: { volume: name, path: `/${name}`, readOnly } }]),
  );
const instance = (name: string, spec: Instance['spec'], member = 'n1'): Instance => ({
  apiVersion,
  kind: 'Instance',
  metadata: named(name),
  spec,
  status: { member, imageDigest: 'sha256:0' },
});
const volume = (name: string): StorageVolume => ({
  apiVersion,
  kind: 'StorageVolume',
  metadata: named(name),
  spec: { pool: 'local' },
  status: { member: 'n1', path: '/pool' },
});
const profile: Profile = {
  apiVersion,
  kind: 'Profile',
  metadata: named('db'),
  spec: { devices: attach(['x']) },
};
const many = Array.from({ length: 9 }, (_, at) =>
  instance(`i${at}`, { devices: attach(at === 0 ? ['x', 'y'] : ['x']) }),
);

describe('backup: groupSubjects', () => {
  const cases: readonly (readonly [string, readonly Instance[], readonly string[]])[] = [
    ['joins an instance and its volumes', [instance('a', { devices: attach(['x', 'y']) })], ['a x y']],
    ['follows the devices of profiles', [instance('a', { profiles: ['db'] })], ['a x', 'y']],
    [
      'joins the writers of a shared volume',
      [instance('a', { devices: attach(['x']) }), instance('b', { devices: attach(['x', 'y']) })],
      ['a b x y'],
    ],
    ['ignores a read-only attachment', [instance('a', { devices: attach(['x'], true) })], ['a', 'x', 'y']],
    ['does not cross members', [instance('a', { devices: attach(['x']) }, 'n2')], ['a', 'x', 'y']],
    [
      'separates a volume with many writers',
      many,
      ['i0 y', ...many.slice(1).map(({ metadata }) => metadata.name), 'x'],
    ],
  ];
  for (const [title, instances, expected] of cases) {
    it(title, () => {
      const objects = { instances, volumes: [volume('x'), volume('y')], profiles: [profile] };
      const groups = groupSubjects(listItemsToBackUp({ ...objects, images: [] }), objects);
      assert.deepEqual(
        groups.map((group) => group.map(({ name }) => name).join(' ')),
        expected,
      );
    });
  }

  it('orders the items to back up round-robin by namespace', () => {
    const groups = ['a1', 'a2', 'a3', 'b1', 'c1', 'c2'].map((name) => [
      { kind: 'Instance', namespace: name.charAt(0), name, uid: name } as const,
    ]);
    const names = interleaveByNamespace(groups).map(([first]) => first?.name);
    assert.equal(names.join(' '), 'a1 b1 c1 a2 c2 a3');
  });
});
