import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { ObjectName } from '../../../src/api/resource.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { FightLedger } from '../../../src/manifests/fights/fight-ledger.ts';
import { syncDirectory } from '../../../src/manifests/sync-directory.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';

describe('manifests: an object of a seed (apply-once) manifest', () => {
  const files = [{ file: 'a.yaml', text: '{apiVersion: v1, kind: ConfigMap, metadata: {name: seed}}' }];
  const source = { id: 'default', directory: '/seeds', policy: 'seed' as const, files };
  const stored = new Map<string, KubernetesObject>();
  beforeEach(() => stored.clear());

  async function sync(fault?: 'cut off' | 'refused'): Promise<void> {
    const term = new AbortController();
    const clusterApi = {
      list: () => Promise.resolve({ items: [] }),
      get: (_resource: unknown, { name }: ObjectName) => Promise.resolve(stored.get(name)),
      apply(_resource: unknown, object: KubernetesObject) {
        if (object.metadata.name === 'seed' && fault !== undefined) {
          if (fault === 'cut off') term.abort();
          return Promise.reject(new Error(fault));
        }
        stored.set(object.metadata.name, object);
        return Promise.resolve(object);
      },
    } as unknown as ClusterApi;
    await syncDirectory(
      { clusterApi, judgePruning: () => assert.fail(), logger: silentLogger },
      source,
      { parsed: new WeakMap(), applied: new Map(), fights: new FightLedger(systemClock) },
      term.signal,
    );
  }

  for (const fault of ['cut off', 'refused'] as const) {
    it(`is created on retry after a first attempt that was ${fault}`, async () => {
      await Promise.allSettled([sync(fault)]);
      assert(!stored.has('seed'));
      await sync();
      assert(stored.has('seed'));
    });
  }

  it('does not come back when a user has deleted it', async () => {
    await sync();
    assert(stored.delete('seed'));
    await sync();
    await sync();
    assert(!stored.has('seed'));
  });
});

describe('manifests: a refused Secret', () => {
  it('is reported without its values', async () => {
    const text = '{apiVersion: v1, kind: Secret, metadata: {name: db}, data: {password: hunter2!}}';
    const clusterApi = {
      list: () => Promise.resolve({ items: [] }),
      get: () => Promise.resolve(undefined),
      apply: (_resource: unknown, object: KubernetesObject) =>
        object.kind === 'Secret'
          ? Promise.reject(apiError('Invalid', 'data.password: Invalid value: "hunter2!"'))
          : Promise.resolve(object),
    } as unknown as ClusterApi;
    const { problems } = await syncDirectory(
      { clusterApi, judgePruning: () => assert.fail(), logger: silentLogger },
      { id: 'own', directory: '/own', policy: 'enforce', files: [{ file: 'a.yaml', text }] },
      { parsed: new WeakMap(), applied: new Map(), fights: new FightLedger(systemClock) },
      new AbortController().signal,
    );
    assert.match(problems[0]?.problem ?? '', /db: it is invalid/);
    assert.doesNotMatch(JSON.stringify(problems), /hunter2/);
  });
});
