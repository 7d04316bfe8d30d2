import assert from 'node:assert/strict';
import type { Snapshot } from '../../../../src/api/generated/snapshot.ts';
import { locateSnapshot } from '../../../../src/hostagent/storage/locate-snapshot.ts';

const longest = { namespace: 'n'.repeat(63), instance: 'i'.repeat(63), snapshot: 's'.repeat(253) };

function locate({ namespace, instance, snapshot }: typeof longest, uid: string) {
  const owner = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance', name: instance, uid: 'u' };
  const object: Snapshot = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Snapshot',
    metadata: { name: snapshot, namespace, uid, ownerReferences: [owner] },
    spec: { of: { kind: 'Instance', name: instance } },
  };
  return locateSnapshot(object) ?? assert.fail();
}

describe('hostagent/storage/locate-snapshot', () => {
  it('gives the snapshot a readable name on disk', () => {
    const { snapshot } = locate({ namespace: 'blue', instance: 'web', snapshot: 'web.before' }, 'a');
    assert.match(snapshot, /^web\.before_[0-9a-f]{12}$/);
  });

  it('shortens a name that is too long, and keeps it unique', () => {
    const one = locate(longest, 'a');
    const other = locate(longest, 'b');
    assert.equal(`.new-${one.volume}@${one.snapshot}`.length, 255);
    assert.notEqual(one.snapshot, other.snapshot);
  });
});
