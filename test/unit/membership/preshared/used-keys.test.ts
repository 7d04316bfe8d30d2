import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { secrets } from '../../../../src/api/builtin.ts';
import type { ClusterLink } from '../../../../src/api/generated/cluster-link.ts';
import { clusterLinks } from '../../../../src/api/generated/resources.ts';
import { findLinkClaimProblem } from '../../../../src/membership/preshared/link-key.ts';
import {
  claimKey,
  maxUsedKeys,
  parseUsedKeys,
  updateUsedKeys,
  usedKeysSecretRef,
  type UsedKey,
} from '../../../../src/membership/preshared/used-keys.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';

const { signal } = new AbortController();
const refuseUsed = (earlier: UsedKey | undefined): string | undefined => earlier && 'used';

describe('membership: the record of used pre-shared keys', () => {
  it('gives a key to one of several hosts that claim it at once', async () => {
    const clusterApi = new MemoryClusterApi();
    const results = await Promise.all(
      ['a', 'b', 'c'].map((peer) =>
        claimKey(clusterApi, { id: 'k', use: { holder: 'Member n2', uid: '1', peer } }, refuseUsed, signal),
      ),
    );
    assert.equal(results.filter((problem) => problem === undefined).length, 1);
  });

  it('fits into a Secret when it is full, and then refuses new keys instead of forgetting old ones', async () => {
    const clusterApi = new MemoryClusterApi();
    const pin = 'f'.repeat(64);
    const holder = `ClusterLink ${'x'.repeat(63)}`;
    const use = { holder, uid: randomUUID(), peer: pin, replaces: pin, isRevoked: true } as const;
    const all = Array.from({ length: maxUsedKeys }, (_, at) => [String(at).padStart(32, '0'), use] as const);
    assert(await updateUsedKeys(clusterApi, () => all, signal));
    assert.match((await claimKey(clusterApi, { id: 'new', use }, refuseUsed, signal)) ?? '', /the limit/);
    const stored = await clusterApi.get(secrets, usedKeysSecretRef);
    assert.deepEqual(parseUsedKeys(stored), new Map(all));
    assert(JSON.stringify(stored).length < 2 ** 20);
  });
});

describe('membership: which peer may use the key of a link', () => {
  const own = { holder: 'ClusterLink rome', uid: '1', peer: 'b' };
  const table: readonly { name: string; use?: UsedKey; pinned?: string; isReady?: true; want?: RegExp }[] = [
    { name: 'the first peer may' },
    { name: 'that peer may after an interruption', use: own },
    { name: 'that peer may after a lost response', use: own, pinned: 'b', isReady: true },
    { name: 'another peer may not', use: { ...own, peer: 'c' }, pinned: 'c', want: /commit a new key/ },
    { name: 'a replaced peer may not return', use: own, pinned: 'c', want: /commit a new key/ },
    { name: 'nobody may for a recreated link', use: { ...own, uid: '0' }, want: /an earlier ClusterLink/ },
    { name: 'nobody may after a revocation', use: { ...own, isRevoked: true }, want: /was revoked/ },
    { name: 'a new key replaces a peer that is gone', pinned: 'c' },
    { name: 'an interrupted replacement finishes', use: { ...own, replaces: 'c' }, pinned: 'c' },
    { name: 'a new key replaces no active peer', pinned: 'c', isReady: true, want: /is active/ },
  ];
  for (const { name, use, pinned, isReady, want = /^$/ } of table) {
    it(name, () => {
      const ready = { type: 'Ready', reason: 'Active', message: '', lastTransitionTime: '' };
      const link: ClusterLink = {
        apiVersion: clusterLinks.apiVersion,
        kind: clusterLinks.kind,
        metadata: { name: 'rome', uid: '1' },
        spec: { preSharedKeySecret: 'psk' },
        status: { conditions: isReady ? [{ ...ready, status: 'True' }] : [] },
      };
      assert.match(findLinkClaimProblem({ link, pinned, fingerprint: 'b' }, use) ?? '', want);
    });
  }
});
