import assert from 'node:assert/strict';
import { createOwnershipIndex } from '../../../../src/apiserver/builtin-controllers/ownership-index.ts';
import { createInMemoryStore } from '../../../support/consensus/in-memory-store.ts';

const keyOf = (name: string): string => `/registry/core/configmaps/default/${name}`;

function start() {
  const store = createInMemoryStore();
  const index = createOwnershipIndex(store);
  const put = (name: string, ...owners: readonly string[]) => {
    const ownerReferences = owners.map((uid) => ({ apiVersion: 'v1', kind: 'ConfigMap', name: uid, uid }));
    const object = { metadata: { name, uid: name, ...(owners.length === 0 ? {} : { ownerReferences }) } };
    const operation = { kind: 'put', key: keyOf(name), value: Buffer.from(JSON.stringify(object)) } as const;
    return store.commit({ conditions: [], operations: [operation] });
  };
  const remove = (name: string) =>
    store.commit({ conditions: [], operations: [{ kind: 'delete', key: keyOf(name) }] });
  const suspects = (): readonly string[] => [...index.suspects].map((key) => key.split('/').at(-1) ?? '');
  return { index, put, remove, suspects };
}

describe('apiserver/builtin-controllers/ownership-index', () => {
  it('queues a dependent once, and again when it or its owner is replaced', async () => {
    const { index, put, remove, suspects } = start();
    await put('owner');
    await put('other');
    await put('child', 'owner');
    await put('cousin', 'other');
    assert.deepEqual(suspects(), ['child', 'cousin']);
    for (const name of ['child', 'cousin']) index.acquit(keyOf(name));
    await put('owner');
    await put('unrelated');
    assert.deepEqual(suspects(), []);
    await put('cousin', 'other', 'owner');
    assert.deepEqual(suspects(), ['cousin']);
    index.acquit(keyOf('cousin'));
    await remove('owner');
    assert.deepEqual(suspects(), ['child', 'cousin']);
  });

  it('forgets a dependent that is gone, or has no owner any more', async () => {
    const { index, put, remove, suspects } = start();
    await put('free', 'owner');
    await put('gone', 'owner');
    await put('free');
    await remove('gone');
    assert.deepEqual([suspects(), [...index.dependentsOf('owner')]], [[], []]);
  });
});
