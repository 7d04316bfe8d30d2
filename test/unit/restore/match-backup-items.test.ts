import assert from 'node:assert/strict';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { buildIdentityAnnotation } from '../../../src/api/identity.ts';
import type { BackupItem } from '../../../src/backup/backup-index.ts';
import { requireUsableDisks } from '../../../src/restore/apply/require-usable-disks.ts';
import { addressItems, findNameInBackup } from '../../../src/restore/plan/match-backup-items.ts';
import { describeDiskOfLostMember, selectRefillScope } from '../../../src/restore/plan/plan-refill.ts';
import { buildCondition, buildInstance, buildMember } from '../../support/build-objects.ts';

function instance(name: string, uid: string, former?: Instance, namespace = 'default'): Instance {
  const annotations = former && buildIdentityAnnotation(name, former.metadata);
  return { ...buildInstance(name), metadata: { name, namespace, uid, ...(annotations && { annotations }) } };
}

const till = instance('till', 'first');
const shop = instance('shop', 'second', till);
const namesake = instance('till', 'third');
const item: BackupItem = {
  kind: 'Instance',
  namespace: 'default',
  name: 'till',
  uid: 'first',
  object: till,
  file: '',
  sizeBytes: 1,
};

describe('restore/plan/match-backup-items', () => {
  const address = (...present: Instance[]) =>
    addressItems([item], present).map(({ name, uid }) => `${name} ${uid}`);
  const find = (name: string, overwrites: boolean) =>
    findNameInBackup([item], { kind: 'Instance', namespace: 'default', name }, [shop, namesake], overwrites);

  it('sends a lost disk to its renamed instance, and not to a later one of its name', () =>
    assert.deepEqual(address(namesake, shop), ['shop second']));

  it('sends no disk to another namespace that claims its identity', () =>
    assert.deepEqual(address(instance('shop', 'second', till, 'other')), ['till first']));

  it('finds a renamed instance under its former name, and overwrites no other with it', () =>
    assert.deepEqual(
      [find('shop', true), find('till', true), find('till', false)],
      ['till', undefined, 'till'],
    ));

  it('fails a BackupRestore whose item has a successor without a disk', () => {
    const conditions = [buildCondition('Prepared', { status: 'False', reason: 'RootDiskGone' })];
    const lost = [shop, namesake, instance('other', 'fourth')].map((one) => ({
      ...one,
      status: { conditions },
    }));
    assert.throws(() => requireUsableDisks(selectRefillScope([item], lost)), {
      reason: 'DisksMissing',
      message:
        'instance default/shop still lacks its disk; instance default/till still lacks its disk; all else is restored',
    });
  });

  it('counts the disk of a member that has not joined again as missing', () => {
    const placed = { ...shop, status: { member: 'a', imageDigest: 'sha256:1' } };
    assert.match(describeDiskOfLostMember(placed, []) ?? '', /default\/shop still lacks its disk/);
    assert.equal(describeDiskOfLostMember(placed, [buildMember('a', { status: { id: '1' } })]), undefined);
  });
});
