import assert from 'node:assert/strict';
import type { Instance, InstanceStatus } from '../../../../src/api/generated/instance.ts';
import type { Snapshot } from '../../../../src/api/generated/snapshot.ts';
import { sourceAnnotation } from '../../../../src/api/source-binding.ts';
import {
  planRename,
  renameSnapshot,
  placeRenameTargetStep,
} from '../../../../src/reconcilers/instance/rename.ts';
import { ownerAndFinalizerStep } from '../../../../src/reconcilers/snapshot/held.ts';
import { followMovedSourceStep } from '../../../../src/reconcilers/snapshot/placement.ts';
import { buildCondition, buildInstance, runStep, type Differences } from '../../../support/build-objects.ts';

const time = '2026-01-01T00:00:00Z';
const deleted = { deletionTimestamp: time };
const promised = { renamedTo: { name: 'shop', uid: 'new' } };
const taken = { renamedFrom: 'web', imageDigest: 'd' };
const former = (status: InstanceStatus = {}, more: Differences<Instance> = {}) =>
  buildInstance('web', { uid: 'old', status: { member: 'a', imageDigest: 'd', ...status }, ...more });
const heir = (status: InstanceStatus = {}, more: Differences<Instance> = {}) =>
  buildInstance('shop', {
    uid: 'new',
    spec: { renamedFrom: 'web' },
    status: { conditions: [buildCondition('Resolved')], ...status },
    ...more,
  });

describe('reconcilers/instance/rename', () => {
  const plans = [
    ['promises the disk', former(), heir(), 'promise'],
    ['stops nothing for one that lacks something', former(), heir({ conditions: [] }), undefined],
    ['waits for the end of a move', former({ move: { to: 'b', reason: 'Rebalance' } }), heir(), undefined],
    ['leaves alone a later instance of the former name', former(), heir(taken), undefined],
    ['promises nothing of one that is being deleted', former({}, deleted), heir(), undefined],
    ['waits for the member', former(promised), heir({ renamedFrom: 'web' }), undefined],
    ['finishes when the new one has the disk', former(promised), heir(taken), 'finish'],
    [
      'deletes nothing for one that has made a disk of its own',
      former(promised),
      heir({ imageDigest: 'd' }, { spec: {} }),
      'revoke',
    ],
    [
      'deletes nothing for another one of the new name',
      former(promised),
      heir(taken, { uid: 'other' }),
      'revoke',
    ],
    [
      'keeps it still while the new one gives the disk back',
      former(promised),
      heir(taken, deleted),
      undefined,
    ],
    ['lets it run again when the new one is gone', former(promised), undefined, 'revoke'],
  ] as const;
  for (const [name, from, to, want] of plans) {
    it(name, () => {
      assert.equal(planRename(from, to), want);
    });
  }

  const later = '2026-01-01T00:00:01Z';
  const bindings = [
    ['takes the instance that it is bound to', 'web/old', later, true],
    ['leaves alone a later instance than the one that it is bound to', 'web/gone', time, false],
    ['leaves alone any instance if the name was free', 'web/', time, false],
    ['takes an older instance if 0.5.0 stored the request', undefined, time, true],
    ['leaves alone a later instance if 0.5.0 stored the request', undefined, later, false],
  ] as const;
  for (const [name, binding, createdAt, isTaken] of bindings)
    it(name, async () => {
      const from = former();
      const to = heir();
      const annotations = binding === undefined ? {} : { [sourceAnnotation]: binding };
      Object.assign(from.metadata, { creationTimestamp: createdAt });
      Object.assign(to.metadata, { creationTimestamp: time, annotations });
      assert.equal(planRename(from, to), isTaken ? 'promise' : undefined);
      assert.match(
        await runStep(placeRenameTargetStep, to, { getInstance: () => from }),
        isTaken ? /^waiting: Renaming/ : /^blocked: InstanceNotFound/,
      );
    });

  const places = [
    ['goes to the disk that is promised to it', heir(), former(promised), /^settled$/, 'a'],
    ['waits for the promise', heir(), former(), /^waiting: Renaming/, undefined],
    [
      'does not begin empty when there is no such instance',
      heir(),
      undefined,
      /^blocked: InstanceNotFound/,
      undefined,
    ],
    ['needs the former one only once', heir({ ...taken, member: 'b' }), undefined, /^settled$/, 'b'],
  ] as const;
  for (const [name, draft, from, want, member] of places) {
    it(name, async () => {
      assert.match(await runStep(placeRenameTargetStep, draft, { getInstance: () => from }), want);
      assert.equal(draft.status.member, member);
    });
  }

  const owner = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', name: 'web', uid: 'old' };
  const snapshot: Snapshot = {
    apiVersion: owner.apiVersion,
    kind: 'Snapshot',
    status: { takenAt: time, sequence: 7 },
    metadata: { namespace: 'default', name: 'web.before', uid: 's', ownerReferences: [owner] },
    spec: { of: { kind: 'Instance', name: 'web' } },
  };

  it("keeps a snapshot's original identity", () => {
    const twice = renameSnapshot(renameSnapshot(snapshot, { name: 'shop', uid: 'new' }) ?? assert.fail(), {
      name: 'store',
      uid: 'newer',
    });
    assert.deepEqual(
      [twice?.metadata.name, twice?.spec.renamedFrom],
      ['store.before', { name: 'web.before', uid: 's', takenAt: time, sequence: 7 }],
    );
    assert.equal(renameSnapshot({ ...snapshot, status: {} }, { name: 'shop', uid: 'new' }), undefined);
  });

  it('calls a snapshot by its uid where its name is taken, or would be too long', () => {
    const long = { ...snapshot, metadata: { ...snapshot.metadata, name: 'a'.repeat(250) } };
    assert.equal(
      renameSnapshot(snapshot, { name: 'shop', uid: 'new' }, new Set(['shop.before']))?.metadata.name,
      'shop.s',
    );
    assert.equal(renameSnapshot(long, { name: 'shop', uid: 'new' })?.metadata.name, 'shop.s');
  });

  it('has the member remove the data of a renamed snapshot that is deleted at once', async () => {
    const renamed = renameSnapshot(snapshot, { name: 'shop', uid: 'new' }) ?? assert.fail();
    const draft = { ...renamed, metadata: { ...renamed.metadata, deletionTimestamp: time }, status: {} };
    const deps = { getSource: () => former({ member: 'b' }, { uid: 'new' }), hasMember: () => true };
    await runStep(ownerAndFinalizerStep, draft, deps);
    await runStep(followMovedSourceStep, draft, deps);
    assert.deepEqual([draft.metadata.finalizers?.length, draft.status], [1, { member: 'b' }]);
  });

  it('reassigns a snapshot to its own renamed instance, and not to another instance with the same name', async () => {
    for (const [uid, want] of [
      ['old', 'b'],
      ['later', 'a'],
    ] as const) {
      const draft = { ...snapshot, status: { member: 'a' } };
      await runStep(followMovedSourceStep, draft, { getSource: () => former({ member: 'b' }, { uid }) });
      assert.equal(draft.status.member, want);
    }
  });
});
