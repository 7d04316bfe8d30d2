import assert from 'node:assert/strict';
import type { Condition, ObjectMeta } from '../../../src/api/meta.ts';
import {
  describeDeletionWait,
  isUseBlockedByDeletion,
  mayTearDown,
} from '../../../src/api/pending-deletion.ts';
import { buildCondition, buildInstance, buildPool } from '../../support/build-objects.ts';

const deletionTimestamp = '2026-01-01T00:00:00Z';

describe('api/pending-deletion: who may use an object', () => {
  const made = { member: 'a', imageDigest: 'sha256:1' };
  const cases = [
    { name: 'is open to all before it is deleted', metadata: {}, status: {}, want: false },
    {
      name: 'stays open to whoever is made with it',
      metadata: { deletionTimestamp },
      status: made,
      want: false,
    },
    { name: 'is closed to newcomers', metadata: { deletionTimestamp }, status: {}, want: true },
    {
      name: 'is closed to who has no disk yet',
      metadata: { deletionTimestamp },
      status: { member: 'a' },
      want: true,
    },
  ];
  for (const { name, metadata, status, want } of cases) {
    it(name, () => {
      assert.equal(
        isUseBlockedByDeletion(buildInstance('web', { status }), buildPool('local', metadata)),
        want,
      );
    });
  }
});

describe('api/pending-deletion: whether a host may remove its local resources of an object', () => {
  interface Case {
    readonly name: string;
    readonly metadata?: Partial<ObjectMeta>;
    readonly inUse?: Partial<Condition>;
    readonly want: boolean;
  }
  const cases: readonly Case[] = [
    { name: 'no before it is deleted', metadata: {}, inUse: { status: 'False' }, want: false },
    { name: 'no before its controller has looked', want: false },
    { name: 'no by what was found before', inUse: { status: 'False', observedGeneration: 1 }, want: false },
    { name: 'no while it is used', inUse: { status: 'True', reason: 'DeletionBlocked' }, want: false },
    { name: 'yes when only members hold it', inUse: { status: 'True', reason: 'CleaningUp' }, want: true },
    { name: 'yes when nothing uses it', inUse: { status: 'False' }, want: true },
  ];
  for (const { name, metadata = { deletionTimestamp }, inUse, want } of cases) {
    it(name, () => {
      const found = inUse && buildCondition('InUse', { observedGeneration: 2, ...inUse });
      const status = found === undefined ? {} : { conditions: [found] };
      assert.equal(mayTearDown({ ...buildPool('local', { generation: 2, ...metadata }), status }), want);
    });
  }
});

describe('api/pending-deletion: what a deletion waits for', () => {
  const inUse = (reason: string, message: string) => [{ type: 'InUse', status: 'True', reason, message }];
  const cleaning = inUse('CleaningUp', 'Deleting: being removed from member n2');
  const failed = [{ name: 'n2', state: 'Deleting', message: 'it contains x' }];
  const cases = [
    {
      status: { conditions: inUse('DeletionBlocked', 'Deleting: used by a') },
      want: ['it is used by a', true],
    },
    { status: { conditions: cleaning }, want: ['it is being removed from member n2', false] },
    { status: { conditions: cleaning, members: failed }, want: ['member n2 reports: it contains x', true] },
    { finalizers: ['muster.dev/volume', 'a.org/b'], want: ['it waits for the finalizer a.org/b', true] },
    { status: { member: 'n2' }, want: ['it waits for member n2', false] },
    { status: { member: 'n2' }, isOffline: true, want: ['it waits for member n2, which is offline', true] },
  ];
  for (const { finalizers = ['muster.dev/in-use'], isOffline = false, status, want } of cases)
    it(`says that ${want[0]}`, () => {
      const { text, isBlocked } = describeDeletionWait({ metadata: { finalizers }, status }, isOffline);
      assert.deepEqual([text, isBlocked], want);
    });
});
