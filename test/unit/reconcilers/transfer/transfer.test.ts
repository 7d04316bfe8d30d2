import assert from 'node:assert/strict';
import { isAheadOfSource, replicatedAtAnnotation } from '../../../../src/api/link/replica.ts';
import { copyLabelsAndAnnotations } from '../../../../src/api/copy-labels-and-annotations.ts';
import type { Instance, InstanceSpec } from '../../../../src/api/generated/instance.ts';
import type { Snapshot } from '../../../../src/api/generated/snapshot.ts';
import type { TransferSpec } from '../../../../src/api/generated/transfer.ts';
import {
  deriveInstanceCopySpec,
  deriveVolumeCopySpec,
} from '../../../../src/reconcilers/transfer/derive-copy-spec.ts';
import {
  isReportedStopped,
  findOverwriteBlocker,
  findSourceTransferBlocker,
  listIncludedVolumes,
  type InstanceOrVolume,
} from '../../../../src/reconcilers/transfer/evaluate-plan.ts';
import {
  nameSnapshotCopy,
  digestOf,
  listTransferableSnapshots,
  renameSnapshot,
} from '../../../../src/reconcilers/transfer/name-snapshots.ts';
import {
  buildCondition,
  buildInstance,
  buildProfile,
  buildVolume,
  type Differences,
} from '../../../support/build-objects.ts';

const of = { kind: 'Instance', name: 'web' } as const;
const rootIn = (pool: string) => ({ root: { type: 'disk', disk: { path: '/', pool } } }) as const;
const using = (...volumes: readonly string[]): Partial<InstanceSpec> => ({
  devices: Object.fromEntries(
    volumes.map((volume) => [volume, { type: 'disk', disk: { path: `/${volume}`, volume } }]),
  ),
});
const web = (differences: Differences<Instance> = {}) =>
  buildInstance('web', { status: { imageDigest: 'd' }, ...differences });
const getProfile = () => buildProfile('default', { spec: { devices: rootIn('local') } });
const origin = {
  getProfile,
  instances: [web({ spec: using('own', 'common') }), buildInstance('db', { spec: using('common') })],
};
const plain = (value: object): unknown => JSON.parse(JSON.stringify(value));
const stopped = {
  member: 'a',
  state: 'Stopped' as const,
  conditions: [buildCondition('Running', { status: 'False' })],
};

describe('reconcilers/transfer', () => {
  it('carries no label or annotation that Muster or kubectl act on', () => {
    const marks = {
      app: 'x',
      'muster.dev/restore': 'true',
      'a.muster.dev/b': '',
      'kubectl.kubernetes.io/c': '',
    };
    assert.deepEqual(copyLabelsAndAnnotations({ labels: marks, annotations: marks }), {
      labels: { app: 'x' },
      annotations: { app: 'x' },
    });
    assert.deepEqual(copyLabelsAndAnnotations({}), { labels: {}, annotations: {} });
  });

  const history = {
    renamedFrom: 'db',
    rebuild: '1',
    restore: { snapshot: 's' },
    hold: 'h',
    placement: { member: 'n9' },
  };
  const carried = [
    [
      'leaves behind what would act on other objects or members',
      { ...history, standby: { everySeconds: 60, member: 'n8' } },
      {},
      { standby: { everySeconds: 60 } },
    ],
    [
      'puts a new one where the transfer says',
      {},
      { member: 'n1', pool: 'fast' },
      { placement: { member: 'n1' }, devices: rootIn('fast') },
    ],
    ['needs no device where the profile there has the pool', {}, { pool: 'local' }, {}],
    [
      'leaves a copy its place, pool, image and history',
      { image: 'other', devices: rootIn('fast'), description: 'new' },
      { existing: web({ spec: history }), pool: 'slow' },
      { ...history, devices: rootIn('local'), description: 'new' },
    ],
  ] as const;
  for (const [name, spec, destination, want] of carried) {
    it(name, () => {
      const found = deriveInstanceCopySpec(
        web({ spec }),
        { existing: undefined, ...destination },
        getProfile,
      );
      assert.deepEqual(plain(found), { image: 'busybox', ...want });
    });
  }

  it('gives a volume the size of its original, and none of its placement', () => {
    const original = buildVolume('data', {}, '2GiB');
    Object.assign(original.spec, {
      pool: 'fast',
      member: 'n9',
      volumeName: 'other',
      restore: { snapshot: 's' },
    });
    assert.deepEqual(plain(deriveVolumeCopySpec(original, { existing: undefined })), {
      pool: 'fast',
      size: '2GiB',
    });
    assert.deepEqual(plain(deriveVolumeCopySpec(original, { existing: buildVolume('data') })), {
      pool: 'local',
      size: '2GiB',
    });
  });

  it('takes along all volumes, but those that a replicator leaves out', () => {
    assert.deepEqual(listIncludedVolumes({ of }, origin), ['own', 'common']);
    assert.deepEqual(listIncludedVolumes({ of, mode: 'Replicate', withoutVolumes: ['common'] }, origin), [
      'own',
    ]);
    assert.deepEqual(listIncludedVolumes({ of: { ...of, kind: 'StorageVolume' } }, origin), []);
  });

  const owner = { apiVersion: 'v', kind: 'InstanceSet', name: 'set', uid: 'u' };
  const originals: readonly (readonly [TransferSpec['mode'], InstanceOrVolume, RegExp])[] = [
    ['Copy', web({ ownerReferences: [owner] }), /^$/],
    ['Copy', web({ deletionTimestamp: 'now' }), /being deleted/],
    ['Copy', web({ spec: { hold: 'h' } }), /held by another/],
    ['Copy', web({ status: {} }), /no disk yet/],
    ['Copy', buildVolume('common'), /^$/],
    ['Move', web(), /^$/],
    ['Move', web({ ownerReferences: [owner] }), /belongs to InstanceSet set/],
    ['Move', web({ spec: { security: { protectedFromDeletion: true } } }), /protected/],
    ['Move', web({ spec: { statefulStop: true } }), /saves its memory state/],
    ['Move', buildVolume('own'), /^$/],
    ['Move', buildVolume('common'), /also used by instance db/],
  ];
  for (const [mode, original, want] of originals) {
    it(`evaluates the original ${original.metadata.name} of a ${mode ?? ''}: ${want.source}`, () => {
      assert.match(findSourceTransferBlocker({ of, mode }, original, origin) ?? '', want);
    });
  }

  const existing: readonly (readonly [TransferSpec['mode'], InstanceOrVolume, RegExp])[] = [
    [undefined, web(), /already/],
    ['Move', web(), /already/],
    [undefined, web({ deletionTimestamp: 'now' }), /being deleted on the target; try again/],
    [undefined, buildVolume('own'), /cannot be renamed.*delete it there/],
    ['Refresh', web({ status: stopped }), /^$/],
    ['Refresh', web({ status: { member: 'a' } }), /is running on the target/],
    ['Refresh', buildVolume('web'), /of type filesystem on the target/],
    ['Replicate', web({ status: { member: 'a' } }), /^$/],
    ['Replicate', web({ deletionTimestamp: 'now' }), /being deleted/],
    ['Replicate', web({ spec: { type: 'virtual-machine' } }), /virtual-machine on the target, not container/],
    ['Replicate', web({ spec: { hold: 'h' } }), /held by another/],
  ];
  for (const [mode, copy, want] of existing) {
    it(`evaluates an existing object at the destination of a ${mode ?? 'Copy'}: ${want.source}`, () => {
      assert.match(findOverwriteBlocker({ of, mode }, web(), copy) ?? '', want);
    });
  }

  const rests: readonly (readonly [string, Differences<Instance>, boolean])[] = [
    ['on no member', {}, true],
    ['stopped', { status: stopped }, true],
    ['stopped before its spec changed', { generation: 2, status: stopped }, false],
    ['on a member that is offline', { status: { ...stopped, state: 'Unknown' } }, false],
    ['about to start', { status: { ...stopped, state: 'Starting' } }, false],
    [
      'on its way to another member',
      { status: { ...stopped, move: { to: 'b', reason: 'Requested' } } },
      false,
    ],
    ['running', { status: { ...stopped, conditions: [buildCondition('Running')] } }, false],
  ];
  for (const [name, differences, want] of rests)
    it(`decides whether an instance is stopped that is ${name}`, () =>
      assert.equal(isReportedStopped(web(differences)), want));

  it("lists only the users' snapshots", () => {
    const build = (name: string, { spec, status, ...metadata }: Differences<Snapshot> = {}): Snapshot => ({
      apiVersion: 'v',
      kind: 'Snapshot',
      metadata: { name, ...metadata },
      spec: { of, ...spec },
      status: status ?? { takenAt: 'then', conditions: [buildCondition('Ready')] },
    });
    const all = [
      build('kept'),
      build('coming', { status: {}, creationTimestamp: 'today' }),
      build('lost', { status: { takenAt: 'then' } }),
      build('expired', { spec: { expiresAt: '1970-01-01T00:00:00Z' } }),
      build('going', { deletionTimestamp: 'now' }),
      build('passing', { labels: { 'muster.dev/transfer': 'r' } }),
      build('of-a-volume', { spec: { of: { ...of, kind: 'StorageVolume' } } }),
    ];
    assert.deepEqual(
      listTransferableSnapshots(all, of, 1).map(({ metadata }) => metadata.name),
      ['kept', 'coming'],
    );
  });

  it('names snapshots after the copy', () => {
    const volume = (name: string) => ({ kind: 'StorageVolume', name }) as const;
    const shop = { ...of, name: 'shop' };
    assert.deepEqual(
      [
        renameSnapshot('any', of, of),
        renameSnapshot('web.a', of, shop),
        renameSnapshot('any', of, shop),
        renameSnapshot('volume-a.x', volume('a'), volume('b')),
      ],
      ['any', 'shop.a', 'shop.any', 'volume-b.x'],
    );
    assert.notEqual(digestOf('a', 'bc'), digestOf('ab', 'c'));
  });

  it('finds a replica that is newer than the last copy that its source knows of', () => {
    const replica = {
      apiVersion: '',
      kind: '',
      metadata: { name: 'web', annotations: { [replicatedAtAnnotation]: '2027-01-02T00:00:00Z' } },
    };
    const known = ['2027-01-01T00:00:00Z', '2027-01-02T00:00:00Z', undefined];
    assert.deepEqual(
      known.map((copiedAt) => isAheadOfSource(replica, copiedAt)),
      [true, false, false],
    );
  });

  it('gives a snapshot a distinct, stable name if other content has its own', () => {
    const build = (name: string, from?: string): Snapshot => ({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Snapshot',
      metadata: { name, uid: name },
      spec: { of: { kind: 'Instance', name: 'any' }, ...(from && { from: { name: from, uid: from } }) },
    });
    const first = build('a');
    const second = build('web.a');
    const other = `shop.a-${digestOf('web.a')}`;
    const copies = [build('shop.a', 'a')];
    assert.deepEqual(
      [first, second].map((one) => nameSnapshotCopy(one, 'shop.a', copies)),
      ['shop.a', other],
    );
    assert.equal(nameSnapshotCopy(second, 'shop.a', [build(other, 'web.a')]), other);
    assert.equal(nameSnapshotCopy(second, 'shop.a', [build('shop.a', 'replaced')]), other);
    // In a failback, the original of a copy is already there.
    assert.equal(nameSnapshotCopy(build('shop.a', 'a'), 'a', [first]), 'a');
  });
});
