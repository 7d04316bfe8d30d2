import assert from 'node:assert/strict';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { decideRootDiskAction } from '../../../../src/hostagent/instance/disk/decide-root-disk-action.ts';
import type { FoundRecord } from '../../../../src/hostagent/storage/instance-records.ts';
import { evaluateStray } from '../../../../src/hostagent/instance/strays/evaluate-stray.ts';

function buildInstance(uid: string, member?: string): Instance {
  return {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Instance',
    metadata: { name: 'web', namespace: 'default', uid },
    spec: { image: 'busybox' },
    status: { member },
  };
}

describe('hostagent/instance/strays/evaluate-stray', () => {
  const here = { uid: 'u1', isDeleted: false, isDiscarded: false };
  const cases = [
    { name: 'keeps what the API has lost', facts: here, current: undefined, want: ['keep', 'Unknown'] },
    {
      name: 'keeps what another one of the name has replaced',
      facts: here,
      current: buildInstance('u2', 'n2'),
      want: ['keep', 'Replaced'],
    },
    {
      name: 'keeps what nothing here can name any more',
      facts: { ...here, uid: undefined },
      current: buildInstance('u1', 'n2'),
      want: ['keep', 'Replaced'],
    },
    {
      name: 'stops what is placed elsewhere',
      facts: here,
      current: buildInstance('u1', 'n2'),
      want: ['stop', 'PlacedElsewhere'],
    },
    {
      name: 'lets go on what is placed nowhere yet',
      facts: here,
      current: buildInstance('u1'),
      want: ['keep', 'Unknown'],
    },
    {
      name: 'removes what the API has said to be deleted',
      facts: { ...here, isDeleted: true },
      current: undefined,
      want: ['remove', 'Unknown'],
    },
    {
      name: 'keeps what is there again after it was deleted',
      facts: { ...here, isDeleted: true },
      current: buildInstance('u1', 'n2'),
      want: ['stop', 'PlacedElsewhere'],
    },
    {
      name: 'removes what somebody has discarded',
      facts: { ...here, isDiscarded: true },
      current: buildInstance('u1', 'n2'),
      want: ['remove', 'PlacedElsewhere'],
    },
  ];
  for (const { name, facts, current, want } of cases) {
    it(name, () => {
      const { fate, reason } = evaluateStray(facts, current);
      assert.deepEqual([fate, reason], want);
    });
  }
});

describe('hostagent/instance/disk/decide-root-disk-action', () => {
  const record = (isMade: boolean): FoundRecord => ({
    uid: 'u1',
    object: buildInstance('u1'),
    disk: { pool: 'default', isMade },
  });
  const absent = { isThere: false, record: undefined, toldDigest: undefined };
  const cases = [
    { name: 'uses what is there', facts: { ...absent, isThere: true }, want: 'use' },
    { name: 'makes what never was', facts: absent, want: 'make' },
    {
      name: 'makes what was begun and never whole',
      facts: { ...absent, record: record(false) },
      want: 'make',
    },
    { name: 'misses what was made', facts: { ...absent, record: record(true) }, want: 'missing' },
    { name: 'misses what the API knows of', facts: { ...absent, toldDigest: 'sha256:1' }, want: 'missing' },
    {
      name: 'makes nothing anew while its record is unreadable',
      facts: { ...absent, record: 'unreadable' as const },
      want: 'missing',
    },
  ];
  for (const { name, facts, want } of cases) {
    it(name, () => {
      assert.equal(decideRootDiskAction(facts), want);
    });
  }
});
