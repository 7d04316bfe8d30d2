import assert from 'node:assert/strict';
import type { BackupRestoreStatusItem } from '../../../../src/api/generated/backup-restore.ts';
import type { Instance } from '../../../../src/api/generated/instance.ts';
import { phases, type RestoreDeps } from '../../../../src/reconcilers/backuprestore/phases.ts';
import { planItem } from '../../../../src/reconcilers/backuprestore/plan-item.ts';
import { recordItem } from '../../../../src/reconcilers/backuprestore/record-item.ts';
import { buildCondition, buildInstance, neverAborted } from '../../../support/build-objects.ts';

const since = '2026-01-01T00:00:00Z';
const after = (minutes: number): number => Date.parse(since) + minutes * 60_000;

describe('reconcilers/backuprestore: a disk that its member fails to unpack', () => {
  const conditions = {
    unpacks: [buildCondition('Prepared', { status: 'False', reason: 'Preparing' })],
    fails: [
      buildCondition('Prepared'),
      buildCondition('Ready', { status: 'False', reason: 'Failed', message: 'File name too long' }),
    ],
  };

  /** Each pass sees the next of these. */
  function follow(...passes: (keyof typeof conditions)[]): BackupRestoreStatusItem {
    const item = { kind: 'Instance', namespace: 'blue', name: 'web', uid: 'u', digest: 'd' } as const;
    const facts = { restore: { backup: 'b', items: [item] }, item, member: undefined, upload: undefined };
    return passes.reduce<BackupRestoreStatusItem>(
      (before, pass) => {
        const status = { member: 'n1', recovery: { backup: 'b', digest: 'd' }, conditions: conditions[pass] };
        const subject = buildInstance('web', { uid: 'u', status });
        return recordItem(before, planItem({ ...facts, before, subject, isOnline: () => true }), after(0));
      },
      { state: 'Waiting', since },
    );
  }

  it('is given up at the third failure, with its reason', () => {
    const { state, message = '' } = follow('unpacks', 'fails', 'unpacks', 'fails', 'unpacks', 'fails');
    assert.equal(state, 'Failed');
    assert.match(message, /n1: .*File name too long/);
  });

  it('is waited for after one, however often that is seen', () => {
    assert.equal(follow('unpacks', 'fails', 'fails', 'fails', 'unpacks').state, 'Unpacking');
  });
});

describe('reconcilers/backuprestore: deadlines', () => {
  for (const [state, minutes] of [
    ['Waiting', 2],
    ['Retrying', 2],
    ['AwaitingUpload', 5],
    ['Uploading', 720],
    ['Unpacking', 720],
  ] as const)
    it(`fails an item that has been ${state} for over ${minutes} minutes`, () => {
      const states = [0, 1].map(
        (more) => recordItem({ state, since }, { state }, after(minutes + more)).state,
      );
      assert.deepEqual(states, [state, 'Failed']);
    });
});

describe('reconcilers/backuprestore: an object that is not the one in the backup', () => {
  it('is skipped with the cause if it was recreated', () => {
    const item = { kind: 'Instance', namespace: 'blue', name: 'web', uid: 'old', digest: 'd' } as const;
    const facts = { restore: { backup: 'b' }, item, before: undefined, member: undefined, upload: undefined };
    const plan = (subject?: Instance) => planItem({ ...facts, subject, isOnline: () => true });
    assert.deepEqual(plan(), { state: 'Absent' });
    assert.match(plan(buildInstance('web', { uid: 'new' })).message ?? '', /recreated after the backup/);
  });
});

describe('reconcilers/backuprestore: the member to replace', () => {
  const build = (lost: string, status = {}) => ({
    ...{ apiVersion: '', kind: 'BackupRestore', metadata: { name: 'r' }, status },
    spec: { backup: 'b', replace: { [lost]: 'n1' } },
  });
  const deps = {
    nowMs: () => 0,
    getMember: (name: string) => (name === 'unjoined' ? { metadata: { name } } : undefined),
    hasDisks: (name: string) => name === 'removed',
    isOnline: () => true,
    listRestores: () => [build('replaced', { items: [] }), build('typo', { phase: 'Failed' })],
  } as unknown as RestoreDeps; // only what the validation reads
  for (const [lost, phase] of [
    ['unjoined', 'Pending'],
    ['removed', 'Pending'],
    ['replaced', 'Pending'],
    ['typo', 'Failed'],
  ] as const)
    it(`gives the phase ${phase} for the member "${lost}"`, async () => {
      const draft = build(lost);
      await phases.run(draft, deps, neverAborted);
      assert.partialDeepStrictEqual(draft.status, { phase });
    });
});
