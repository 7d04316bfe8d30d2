import assert from 'node:assert/strict';
import type { BackupItem } from '../../../src/backup/backup-index.ts';
import { bringDisk, type Restoring } from '../../../src/cli/backup/bring-back.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';

describe('backup: a disk that its member fails to unpack', () => {
  const conditions = {
    unpacks: [buildCondition('Prepared', { status: 'False', reason: 'Preparing' })],
    fails: [
      buildCondition('Prepared'),
      buildCondition('Ready', { status: 'False', reason: 'Failed', message: 'File name too long' }),
    ],
  };

  /** Each look sees the next of these, and after them the disk. */
  function bring(...looks: (keyof typeof conditions)[]) {
    const get = ({ kind }: { readonly kind: string }) => {
      if (kind === 'Member') return { status: { id: '1', conditions: [buildCondition('Online')] } };
      const look = looks.shift();
      const lacking = look && { recovery: { backup: 'b', digest: 'd' }, conditions: conditions[look] };
      return buildInstance('web', { uid: 'u', status: { member: 'n1', ...lacking } });
    };
    const restoring = { clusterApi: { get, mergePatch: () => undefined }, backup: { label: { id: 'b' } } };
    const item = { kind: 'Instance', namespace: 'blue', name: 'web', uid: 'u' };
    return bringDisk(restoring as unknown as Restoring, item as BackupItem); // all that it uses
  }

  it('is given up at the third failure, with its reason', () =>
    assert.rejects(
      bring('unpacks', 'fails', 'unpacks', 'fails', 'unpacks', 'fails'),
      /n1: .*File name too long/,
    ));

  it('is waited for after one, however often that is seen', () =>
    assert.doesNotReject(bring('unpacks', 'fails', 'fails', 'fails', 'unpacks')));
});
