import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import type { Snapshot } from '../../../../src/api/generated/snapshot.ts';
import type { Draft } from '../../../../src/reconcilers/draft.ts';
import { cleanUpAbandonedImportStep } from '../../../../src/reconcilers/snapshot/abandoned.ts';
import { snapshotExpiryStep } from '../../../../src/reconcilers/snapshot/expiry.ts';
import { ownerAndFinalizerStep } from '../../../../src/reconcilers/snapshot/held.ts';
import { snapshotPlacementStep } from '../../../../src/reconcilers/snapshot/placement.ts';
import { buildInstance, runStep } from '../../../support/build-objects.ts';

const signal = new AbortController().signal;
const owner = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', name: 'web', uid: 'u1' };
const build = (
  metadata: Partial<Snapshot['metadata']> = {},
  status: NonNullable<Snapshot['status']> = {},
  spec: Partial<Snapshot['spec']> = {},
): Draft<Snapshot> => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Snapshot',
  status,
  metadata: { name: 'web.a', namespace: 'default', ...metadata },
  spec: { of: { kind: 'Instance', name: 'web' }, ...spec },
});
const find = (status: Instance['status']) => {
  const instance = buildInstance('web', { status });
  instance.metadata.uid = 'u1';
  return { getSource: ({ name }: Snapshot['spec']['of']) => (name === 'web' ? instance : undefined) };
};

describe('reconcilers/snapshot', () => {
  for (const [name, minutes, image, of, ownerReferences, want] of [
    ['waits for the instance of an import', 59, 'import-0123abcd', 'db', [], 'waiting'],
    [
      'is deleted if its import died before it created the instance',
      61,
      'import-0123abcd',
      'db',
      [],
      'deleted',
    ],
    ['stays once the imported instance exists', 61, 'import-0123abcd', 'web', [], 'settled'],
    [
      'stays if it was tied to an instance',
      61,
      'import-0123abcd',
      'db',
      [{ ...owner, name: 'db' }],
      'settled',
    ],
    ['stays if no import created it', 61, 'golden', 'db', [], 'settled'],
  ] as const) {
    it(name, async () => {
      const metadata = { creationTimestamp: '1970-01-01T00:00:00Z', ownerReferences: [...ownerReferences] };
      const removed: Snapshot[] = [];
      const { kind } = await cleanUpAbandonedImportStep.run(
        build(metadata, {}, { image, of: { kind: 'Instance', name: of } }),
        {
          ...find({}),
          nowMs: () => minutes * 60_000,
          remove: (one) => Promise.resolve(void removed.push(one)),
        },
        signal,
      );
      assert.equal(removed.length > 0 ? 'deleted' : kind, want);
    });
  }

  it('gets its owner and finalizer before any host takes it', async () => {
    const draft = build();
    for (let pass = 0; pass < 2; pass += 1) {
      await ownerAndFinalizerStep.run(draft, { ...find({}), hasMember: () => true }, signal);
    }
    const { finalizers, ownerReferences } = draft.metadata;
    assert.deepEqual([finalizers, ownerReferences], [['muster.dev/snapshot'], [owner]]);
  });

  const releases = [
    { name: 'while its member has it', status: { member: 'a' }, kept: 1 },
    { name: 'when its member is gone for good', status: { member: 'z' }, kept: 0 },
    { name: 'when it never was anywhere', status: {}, kept: 0 },
  ];
  for (const { name, status, kept } of releases) {
    it(`is ${kept === 0 ? 'let go' : 'held'} by its finalizer ${name}`, async () => {
      const deletionTimestamp = '2026-01-01T00:00:00Z';
      const draft = build({ deletionTimestamp, finalizers: ['muster.dev/snapshot'] }, status);
      await ownerAndFinalizerStep.run(draft, { ...find({}), hasMember: (member) => member === 'a' }, signal);
      assert.equal(draft.metadata.finalizers?.length, kept);
    });
  }

  const places = [
    {
      name: 'is where its instance is',
      draft: build({ ownerReferences: [owner] }),
      on: { member: 'b' },
      want: 'settled: Placed: on member b',
    },
    {
      name: 'stays where it is',
      draft: build({}, { member: 'a' }),
      on: { member: 'b' },
      want: 'settled: Placed: on member a',
    },
    {
      name: 'waits for its instance',
      draft: build({ ownerReferences: [owner] }),
      on: {},
      want: 'blocked: NoDisk: instance "web" has no disk yet',
    },
    {
      name: 'says that there is no such instance',
      draft: build({}, {}, { of: { kind: 'Instance', name: 'wbe' } }),
      on: {},
      want: 'blocked: InstanceNotFound: instance "wbe" does not exist',
    },
    {
      name: 'says that there is no such volume',
      draft: build({}, {}, { of: { kind: 'StorageVolume', name: 'data' } }),
      on: {},
      want: 'blocked: VolumeNotFound: volume "data" does not exist',
    },
    {
      name: 'goes nowhere before it is tied to its instance',
      draft: build(),
      on: { member: 'b' },
      want: 'waiting: NotHeldYet: waiting for its owner reference',
    },
  ];
  for (const { name, draft, on, want } of places) {
    it(name, async () => {
      assert.equal(await runStep(snapshotPlacementStep, draft, find(on)), want);
    });
  }

  const times = [
    { name: 'is kept for ever when nothing is said', expiresAt: undefined, recheckMs: undefined },
    { name: 'is kept until its time', expiresAt: '2026-01-01T00:10:00Z', recheckMs: 600_000 },
    { name: 'is looked at now and then until then', expiresAt: '2027-01-01T00:00:00Z', recheckMs: 3_600_000 },
    { name: 'is deleted when its time has come', expiresAt: '2026-01-01T00:00:00Z', isRemoved: true },
  ];
  for (const { name, expiresAt, recheckMs, isRemoved = false } of times) {
    it(name, async () => {
      const removed: string[] = [];
      const deps = {
        nowMs: () => Date.parse('2026-01-01T00:00:00Z'),
        remove: ({ metadata }: Snapshot) => Promise.resolve(void removed.push(metadata.name)),
      };
      const outcome = await snapshotExpiryStep.run(build({}, {}, { expiresAt }), deps, signal);
      assert.equal(outcome.kind === 'waiting' ? outcome.recheckMs : undefined, recheckMs);
      assert.deepEqual(removed, isRemoved ? ['web.a'] : []);
    });
  }
});
