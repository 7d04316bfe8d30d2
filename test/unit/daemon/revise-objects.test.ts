import assert from 'node:assert/strict';
import type { BackupRestore } from '../../../src/api/generated/backup-restore.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import type { Operation } from '../../../src/api/generated/operation.ts';
import {
  findPendingTransferRestore,
  findDiskReplacingOperation,
} from '../../../src/api/storage/disk-requests.ts';
import type { Peer } from '../../../src/consensus/membership/membership.ts';
import type { StoredEntry, WriteOperation } from '../../../src/consensus/store/store.ts';
import { abandonOperations, abandonRestores } from '../../../src/daemon/commands/cluster/abandon-work.ts';
import { createObjectRewriter } from '../../../src/daemon/commands/cluster/create-object-rewriter.ts';
import { rewriteRestoredMembers } from '../../../src/daemon/commands/cluster/rewrite-restored-members.ts';
import { resetRestoredObjects } from '../../../src/daemon/commands/cluster/reset-restored-objects.ts';
import { planOperation } from '../../../src/operations/plan-operation.ts';
import { buildInstance } from '../../support/build-objects.ts';

const creationTimestamp = '2030-01-01T00:00:00Z';
const nowMs = Date.parse(creationTimestamp) + 3_600_000;

function restore<T>(
  plural: string,
  object: T,
  revise = (entries: StoredEntry[]): readonly WriteOperation[] =>
    resetRestoredObjects(entries, undefined, nowMs),
): T {
  const value = Buffer.from(JSON.stringify(object));
  const [write] = revise([{ key: `/registry/muster.dev/${plural}/one`, value, revision: 1 }]);
  return write?.kind === 'put' ? (JSON.parse(Buffer.from(write.value).toString()) as T) : object;
}

describe('daemon: work that was unfinished in the backup of a restored store', () => {
  const build = (spec: Partial<Operation['spec']>): Operation => ({
    apiVersion: '',
    kind: 'Operation',
    metadata: { name: 'op', uid: 'own', creationTimestamp },
    spec: { action: 'Rebuild', of: { kind: 'Instance', name: 'web' }, ...spec },
  });

  it('drops an expiry that has passed, unless the instance was created after it', () => {
    const restoreWith = (expiresAt: string, status = {}) =>
      restore('instances', buildInstance('db', { spec: { image: 'i', expiresAt }, status })).spec.expiresAt;
    assert.equal(restoreWith(creationTimestamp), undefined);
    assert.equal(restoreWith('2031-01-01T00:00:00Z'), '2031-01-01T00:00:00Z');
    const conditions = [{ type: 'Expired', status: 'True' }];
    assert.equal(restoreWith(creationTimestamp, { conditions }), creationTimestamp);
  });

  it('leaves no standby copy, except one that a healing has promoted', () => {
    const standby = { member: 'b', pool: 'local', copy: { serial: 1, at: creationTimestamp } };
    const conditions = [{ type: 'StandbyFresh' }, { type: 'Healable' }, { type: 'Ready' }];
    const restoreWith = (status: object) =>
      restore('instances', buildInstance('db', { status: { standby, conditions, ...status } })).status;
    assert.deepEqual(restoreWith({ member: 'a' }), { member: 'a', conditions: [{ type: 'Ready' }] });
    assert.deepEqual(
      restoreWith({ member: 'b', epoch: 2, healed: { epoch: 2, disk: 'Standby' } }).standby,
      standby,
    );
  });

  it('does not erase a disk that has been used since', () => {
    const request = { name: 'op', uid: 'own', action: 'Rebuild', diskID: 'd-0', phase: 'Started' } as const;
    const status = { imageDigest: 'sha256:1', diskID: 'd-0', operation: request };
    const target = restore('instances', buildInstance('web', { spec: { image: 'a' }, status }));
    assert.equal(findDiskReplacingOperation(target), undefined);
    assert.equal(findDiskReplacingOperation(restore('storagevolumes', { spec: {}, status })), undefined);
    const operation = restore('operations', build({ diskID: 'd-0' }));
    assert.equal(
      planOperation({ operation, target, snapshot: undefined, result: undefined, nowMs }),
      undefined,
    );
  });

  it('does not carry out the restore of a Transfer, and fails its Operation', () => {
    const spec = { image: 'a', restore: { snapshot: 'web.transfer-a' } };
    const target = restore('instances', buildInstance('web', { spec, status: { imageDigest: 'sha256:1' } }));
    assert.deepEqual([findPendingTransferRestore(target), target.spec], [undefined, spec]);
    const volume = restore('storagevolumes', { spec: { restore: spec.restore }, status: { path: '/v' } });
    assert.equal(findPendingTransferRestore(volume as never), undefined);
    assert.equal(
      restore('operations', build({ request: 'once' })).status?.outcome?.reason,
      'ClusterRestored',
    );
  });

  it('fails unfinished Operations and restores after a recovery, and keeps finished ones', () => {
    const recover = (entries: StoredEntry[]) => {
      const revise = createObjectRewriter((prefix) => entries.filter(({ key }) => key.startsWith(prefix)));
      return [
        ...abandonOperations(revise, 'recovered', nowMs),
        ...abandonRestores(revise, 'recovered', nowMs),
      ];
    };
    const { phase, reason } = restore('operations', build({}), recover).status?.outcome ?? {};
    assert.deepEqual([phase, reason], ['Failed', 'ClusterRecovered']);
    const finished = { ...build({}), status: { outcome: { phase: 'Succeeded', reason: '', message: '' } } };
    assert.deepEqual(restore('operations', finished, recover), finished);
    const phases = (['Running', 'Succeeded'] as const).map(
      (before) =>
        restore('backuprestores', { status: { phase: before } } as BackupRestore, recover).status?.phase,
    );
    assert.deepEqual(phases, ['Failed', 'Succeeded']);
  });

  it('does not delete a copy that has been used since', () => {
    const operation = restore('operations', build({ action: 'Copy', to: { name: 'b' } }));
    const { metadata, ...rest } = buildInstance('b');
    const annotations = { 'muster.dev/created-by-operation': 'own' };
    const result: Instance = { ...rest, metadata: { ...metadata, annotations } };
    assert.equal(
      planOperation({ operation, target: undefined, snapshot: undefined, result, nowMs }),
      undefined,
    );
  });

  it('does not remove a member, which is only offline until it rejoins', () => {
    const member = { metadata: { name: 'n2' }, spec: { evacuation: { remove: true } } } as Member;
    const self = { name: 'n1' } as Peer;
    const { spec } = restore('members', member, (entries) => rewriteRestoredMembers(entries, self, nowMs));
    assert.equal(spec.evacuation?.remove, undefined);
  });
});
