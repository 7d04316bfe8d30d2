import assert from 'node:assert/strict';
import type { BackupRestoreStatusItem } from '../../../src/api/generated/backup-restore.ts';
import { trackProgress } from '../../../src/restore/apply/deliver-disk.ts';
import { planRefill } from '../../../src/restore/plan/plan-refill.ts';
import { buildCondition, buildInstance, buildMember } from '../../support/build-objects.ts';

describe('restore: a disk that its member fails to unpack', () => {
  async function follow(...states: BackupRestoreStatusItem['state'][]): Promise<number | undefined> {
    let failures: number | undefined;
    const track = trackProgress(undefined, (entry) => Promise.resolve(void (failures = entry.failures)));
    for (const state of states) await track({ state, message: 'File name too long' });
    return failures;
  }

  it('fails with its reason at the third failure', () =>
    assert.rejects(
      follow('Retrying', 'Unpacking', 'Retrying', 'Unpacking', 'Retrying'),
      /File name too long/,
    ));

  it('keeps waiting after one failure, however often it is observed', async () => {
    assert.equal(await follow('Unpacking', 'Retrying', 'Retrying', 'Retrying', 'Unpacking'), 1);
  });
});

describe('restore: deadlines', () => {
  for (const [state, minutes] of [
    ['Waiting', 2],
    ['Retrying', 2],
    ['AwaitingUpload', 5],
  ] as const)
    it(`fails an item that has been ${state} for over ${minutes} minutes`, async () => {
      const after = (elapsed: number) =>
        trackProgress({ state, since: new Date(Date.now() - elapsed * 60_000).toISOString() })({ state });
      await after(minutes - 1);
      await assert.rejects(after(minutes + 1), /no progress|no client/);
    });
});

describe('restore: the member to replace', () => {
  const build = (lost: string, status = {}) => ({
    apiVersion: '',
    kind: 'BackupRestore',
    metadata: { name: 'r' },
    status,
    spec: { backup: 'b', replace: { [lost]: 'n1' } },
  });
  const facts = {
    members: [
      { ...buildMember('n1'), status: { id: '1', conditions: [buildCondition('Online')] } },
      { ...buildMember('unjoined'), status: {} },
    ],
    pools: [],
    disks: [buildInstance('web', { status: { member: 'removed' } })],
    restores: [build('replaced', { items: [] }), build('typo', { phase: 'Failed' })],
  };
  for (const lost of ['unjoined', 'removed', 'replaced'])
    it(`may be one that is ${lost}`, () => assert.deepEqual(planRefill(build(lost), facts), []));

  it('may not be unknown or online', () => {
    assert.throws(() => planRefill(build('typo'), facts), /typo cannot be replaced/);
    assert.throws(() => planRefill(build('n1'), facts), /n1 is online/);
  });
});
