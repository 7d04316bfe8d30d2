import assert from 'node:assert/strict';

import { members } from '../../../../src/api/generated/resources.ts';
import { ensureJoinToken, issueJoinToken } from '../../../../src/membership/client/issue-join-token.ts';
import { createPrivateKeyPem } from '../../../../src/membership/pki/keys.ts';
import { createAuthority } from '../../../../src/membership/pki/certificates.ts';
import { buildMember } from '../../../support/build-objects.ts';
import { FakeClock } from '../../../support/fake-clock.ts';
import { MemoryClusterApi } from '../../../support/controllers/memory-cluster-api.ts';
import { secrets } from '../../../../src/api/builtin.ts';
import {
  hashJoinSecret,
  nameJoinTokenSecret,
  parseJoinTokenSecret,
} from '../../../../src/membership/client/join-token-secret.ts';

describe('membership/client/issue-join-token', () => {
  it('waits for the first member, whose address the token needs', async () => {
    const clusterApi = new MemoryClusterApi();
    const clock = new FakeClock(Date.now());
    const caPem = await createAuthority('test', createPrivateKeyPem(), Date.now());
    const token = issueJoinToken({ clusterApi, caPem, clock }, 'n2', new AbortController().signal);
    await clock.advance(500);
    const member = buildMember('n1');
    await clusterApi.create(members, member);
    for (let round = 0; round < 20; round += 1) await clock.advance(500);
    assert.deepEqual((await token).addresses, [member.spec.address]);
  });

  it('replaces the token of a controller that always recreates it first', async () => {
    const clusterApi = new MemoryClusterApi([buildMember('n1')]);
    const { signal } = new AbortController();
    const caPem = await createAuthority('test', createPrivateKeyPem(), Date.now());
    const deps = { clusterApi, caPem, clock: new FakeClock(Date.now()) };
    const remove = clusterApi.delete.bind(clusterApi);
    clusterApi.delete = async (...given) => {
      await remove(...given);
      await ensureJoinToken(deps, 'n2', signal);
    };
    const { secret } = await issueJoinToken(deps, 'n2', signal);
    const stored = await clusterApi.get(secrets, nameJoinTokenSecret('n2'));
    assert.equal(stored && parseJoinTokenSecret(stored)?.secretSha256, hashJoinSecret(secret));
  });

  for (const turns of [0, 1, 2, 3, 4, 5, 6])
    it(`keeps a user's token against one that the controller writes ${turns} turns later`, async () => {
      const clusterApi = new MemoryClusterApi();
      const { signal } = new AbortController();
      const caPem = await createAuthority('test', createPrivateKeyPem(), Date.now());
      const deps = { clusterApi, caPem, clock: new FakeClock(Date.now()) };
      await clusterApi.create(members, buildMember('n1'));
      const asked = issueJoinToken(deps, 'n2', signal);
      for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
      const [{ secret }] = await Promise.all([
        asked,
        ensureJoinToken(deps, 'n2', signal).catch(() => undefined),
      ]);
      const stored = await clusterApi.get(secrets, nameJoinTokenSecret('n2'));
      assert.equal(stored && parseJoinTokenSecret(stored)?.secretSha256, hashJoinSecret(secret));
    });
});
