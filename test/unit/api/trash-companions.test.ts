import assert from 'node:assert/strict';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { pairVolume } from '../../../src/api/storage/trash-companions.ts';
import { buildVolumeLink, type ItemLinks } from '../../../src/api/storage/volume-links.ts';
import { buildTrashItem, buildVolume } from '../../support/build-objects.ts';

type Spec = Partial<TrashItem['spec']>;

function volume(uid: string, status: StorageVolume['status'] = {}): StorageVolume {
  const built = buildVolume('data');
  return { ...built, metadata: { ...built.metadata, uid }, status: { epoch: 1, ...status } };
}

const link = buildVolumeLink(volume('first'));
const healed = volume('first', { epoch: 2, healed: { instance: 'renamed', serial: 1, epoch: 2 } });

/** All items have one time and one member, so that only their identity can tell them apart. */
const root = (spec: Spec, links: ItemLinks = { volumes: [link] }): TrashItem =>
  buildTrashItem('root', { member: 'a', manifest: JSON.stringify({ links }), ...spec });

function item(name: string, spec: Spec, { uid = 'first', epoch = 0 } = {}): TrashItem {
  const links = epoch === 0 ? undefined : { leftBehind: { disk: buildVolumeLink(volume(uid)).disk, epoch } };
  const of = { kind: 'StorageVolume', namespace: 'default', name: 'data' } as const;
  return buildTrashItem(name, {
    of,
    member: 'a',
    manifest: JSON.stringify({ ...volume(uid), links }),
    ...spec,
  });
}

function pair(one: TrashItem, items: readonly TrashItem[], existing?: StorageVolume): string {
  const pairing = pairVolume(one, 'data', items, existing);
  if (pairing.kind === 'item') return pairing.item.metadata.name;
  if (pairing.kind === 'ambiguous')
    return `maybe ${pairing.candidates.map(({ metadata }) => metadata.name).join()}`;
  return pairing.kind === 'none' && pairing.isReplaced ? 'replaced' : pairing.kind;
}

describe('api/storage/trash-companions', () => {
  const stray = { reason: 'Stray' } as const;
  const swapped = (id: string) => ({ reason: 'Swapped', group: `swap-${id}` }) as const;
  const strays = [
    item('earlier', stray, { epoch: 9 }),
    item('namesake', stray, { uid: 'second', epoch: 1 }),
    item('elsewhere', { ...stray, member: 'b' }, { epoch: 1 }),
  ];
  const own = item('own', stray, { epoch: 1 });
  const deleted = [item('namesake', {}, { uid: 'second' }), item('own', {})];
  const cases: readonly (readonly [string, Parameters<typeof pair>, string])[] = [
    ['pairs the strays of one healing', [root(stray), [...strays, own]], 'own'],
    ['never takes the stray of another healing instead', [root(stray), strays, healed], 'missing'],
    [
      'pairs a swapped root disk with a volume that has become a stray',
      [root(swapped('1')), [...strays, own]],
      'own',
    ],
    ['pairs a stray with a swapped volume', [root(stray), [item('own', swapped('1'), { epoch: 1 })]], 'own'],
    ['leaves a volume alone that was not set back', [root(stray), strays, volume('first')], 'none'],
    [
      'pairs a swap by its group',
      [root(swapped('1'), {}), [item('other', swapped('2')), item('own', swapped('1'))]],
      'own',
    ],
    [
      'misses the volume of a swap',
      [root(swapped('1')), [], volume('first', { diskID: 'first-1' })],
      'missing',
    ],
    ['pairs a deleted instance with its own volume', [root({}), deleted], 'own'],
    ['reports a later volume of that name', [root({}), deleted.slice(0, 1), volume('third')], 'replaced'],
    ['names the candidates for a deletion of release 0.5.0', [root({}, {}), deleted], 'maybe namesake,own'],
    [
      'names the candidates for a stray of release 0.5.0',
      [root(stray, {}), [item('old', stray)]],
      'maybe old',
    ],
    [
      'names the candidates if release 0.5.0 has repeated a restore',
      [
        root({ reason: 'Restored', group: 'g' }, {}),
        ['x', 'y'].map((name) => item(name, { reason: 'Restored', group: 'g' })),
      ],
      'maybe x,y',
    ],
  ];
  for (const [title, given, wanted] of cases) it(title, () => assert.equal(pair(...given), wanted));
});
