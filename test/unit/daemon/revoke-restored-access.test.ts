import assert from 'node:assert/strict';
import { secrets, type Secret } from '../../../src/api/builtin.ts';
import { encodeSecretText } from '../../../src/api/formats/secret-text.ts';
import { encodePeer, peersPrefix } from '../../../src/consensus/membership/peer-entry.ts';
import type { StoredEntry } from '../../../src/consensus/store/store.ts';
import { revokeRestoredAccess } from '../../../src/daemon/commands/cluster/revoke-restored-access.ts';
import { buildJoinTokenSecret } from '../../../src/membership/client/join-token-secret.ts';
import { parseDeclaredKey } from '../../../src/membership/preshared/declared-key.ts';
import {
  buildUsedKeysSecret,
  encodeUsedKeys,
  parseUsedKeys,
  type UsedKey,
} from '../../../src/membership/preshared/used-keys.ts';
import { prefixOf, storageKey } from '../../../src/apiserver/registry/storage-key.ts';
import { members, sessions } from '../../../src/api/generated/resources.ts';
import { createKey } from '../../support/clusters/pre-shared-keys.ts';

const toEntry = (key: string, object: object): StoredEntry => ({
  key,
  value: Buffer.from(JSON.stringify(object)),
  revision: 1,
});
const toSecretEntry = (secret: Secret) => toEntry(storageKey(prefixOf(secrets), secret.metadata), secret);
const hostKey = 'a'.repeat(64);

/** Returns what the record says of the key of member n2 after the restore. */
function restoreKey(use: Partial<UsedKey> | undefined, rejoining: readonly string[]) {
  const member = { kind: 'Member', metadata: { name: 'n2', uid: '2' }, spec: { preSharedKeySecret: 'psk' } };
  const metadata = { namespace: 'muster-system', name: 'psk' };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, data: { key: encodeSecretText(createKey()) } };
  const declared = parseDeclaredKey(member, secret);
  const id = 'id' in declared ? declared.id : assert.fail(declared.message);
  const peer = { id: '2', name: 'n2', address: '192.0.2.2:8443', publicKeySha256: hostKey, failureDomain: 0 };
  const record = buildUsedKeysSecret(
    encodeUsedKeys(new Map([[id, { holder: 'Member n2', uid: '2', ...use }]])),
  );
  const entries = [
    toEntry(`${prefixOf(members)}n2`, member),
    toSecretEntry(secret),
    { key: `${peersPrefix}2`, value: encodePeer(peer), revision: 1 },
    ...(use === undefined ? [] : [toSecretEntry(record)]),
  ];
  const { operations, revoked } = revokeRestoredAccess(entries, rejoining, 0);
  const [write] = operations;
  const after =
    write?.kind === 'put' ? (JSON.parse(Buffer.from(write.value).toString()) as Secret) : use && record;
  const { peer: usedBy, isRevoked = false } = parseUsedKeys(after).get(id) ?? {};
  return { usedBy, isRevoked, revoked };
}

describe('daemon: access to a restored cluster', () => {
  it('deletes all Sessions and join tokens, and no other Secret', () => {
    const session = toEntry(`${prefixOf(sessions)}one`, {});
    const token = toSecretEntry(
      buildJoinTokenSecret({ memberName: 'n2', secretSha256: hostKey, expiresAt: '' }),
    );
    const other = toSecretEntry({ metadata: { namespace: 'muster-system', name: 'other' } });
    assert.deepEqual(
      revokeRestoredAccess([session, token, other], ['n2'], 0).operations,
      [session, token].map(({ key }) => ({ kind: 'delete', key })),
    );
  });

  it('revokes the key of a member that is not named, whether it was used or not', () => {
    for (const use of [{ peer: hostKey }, {}, undefined])
      assert.partialDeepStrictEqual(restoreKey(use, ['n1']), { isRevoked: true, revoked: ['n2'] });
  });

  it('lets the key of a named member admit one more host', () => {
    for (const use of [{ peer: hostKey }, undefined])
      assert.deepEqual(restoreKey(use, ['n2']), { usedBy: undefined, isRevoked: false, revoked: [] });
  });

  it('does not reopen a key that was spent or revoked before the backup', () => {
    assert.equal(restoreKey({ peer: 'removed' }, ['n2']).usedBy, 'removed');
    assert.equal(restoreKey({ peer: hostKey, isRevoked: true }, ['n2']).isRevoked, true);
  });
});
