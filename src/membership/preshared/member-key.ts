// The leader's part in the life of a Member's key.
import { secrets } from '../../api/builtin.ts';
import type { Member } from '../../api/generated/member.ts';
import { viewStore, type StoreView } from '../../apiserver/admission/store-view.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import type { MemberKeyControl } from '../../reconcilers/member/joined.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { nameJoinTokenSecret, parseJoinTokenSecret } from '../client/join-token-secret.ts';
import {
  describeHolder,
  describeKey,
  findOwnershipProblem,
  listDeclaredKeys,
  listKeyHolders,
  readDeclaredKey,
  readKeyUse,
} from './declared-key.ts';
import {
  parseUsedKeys,
  updateUsedKeys,
  usedKeysSecretRef,
  type UsedKey,
  type UsedKeys,
  type UsedKeysApi,
} from './used-keys.ts';
import { suggestJoinWithKey } from '../../api/formats/join-token.ts';

export interface MemberKeyDeps {
  readonly store: StoreReader;
  readonly clusterApi: UsedKeysApi;
  readonly peers: Pick<PeerDirectory, 'findByName'>;
  readonly logger: Logger;
}

export function createMemberKeyControl(
  deps: MemberKeyDeps & { readonly clusterApi: Pick<ClusterApi, 'delete'> },
): MemberKeyControl {
  return {
    async expectHost(member, signal) {
      const view = viewStore(deps.store);
      const token = view.get(secrets, nameJoinTokenSecret(member.metadata.name));
      if (token !== undefined && parseJoinTokenSecret(token) !== undefined)
        await deps.clusterApi.delete(secrets, token.metadata, { tombstone: { cause: 'Revoked' } }, signal);
      return describeKeyWait(view, member);
    },
    bind: (member, signal) => bindMemberKey(deps, member, signal),
  };
}

/** Returns what a Member with a pre-shared key and without a host waits for. */
function describeKeyWait(
  view: StoreView,
  member: Member,
): { readonly reason: string; readonly message: string } {
  const found = readDeclaredKey(view, member);
  if ('reason' in found) return found;
  const problem = findOwnershipProblem(view, member, found.id);
  if (problem !== undefined) return problem;
  const message =
    readKeyUse(view, found.id)?.peer === undefined
      ? `waiting for its host to run "${suggestJoinWithKey(member.metadata.name)}" with ${describeKey(member)}`
      : `a host has used ${describeKey(member)}, but is not a member; repeat its join, or commit a new key`;
  return { reason: 'WaitingForJoin', message };
}

/**
 * Records the key of a Member that has a host as used by that host. Otherwise a key that was never needed, such as that of
 * the first member, would bring the Member back after its removal. Logs a failure, because the next pass repeats this.
 */
async function bindMemberKey(
  { store, clusterApi, peers, logger }: MemberKeyDeps,
  member: Member,
  signal: AbortSignal,
): Promise<void> {
  const view = viewStore(store);
  const [declared] = listDeclaredKeys(view, [member]);
  const { name, uid = '' } = member.metadata;
  const peer = peers.findByName(name)?.publicKeySha256;
  if (declared === undefined || peer === undefined) return;
  const use = { holder: describeHolder(member), uid, peer };
  const decide = (keys: UsedKeys): readonly (readonly [string, UsedKey])[] =>
    needsBinding(keys.get(declared.id), use) ? [[declared.id, use]] : [];
  if (decide(parseUsedKeys(view.get(secrets, usedKeysSecretRef))).length === 0) return;
  try {
    await updateUsedKeys(clusterApi, decide, signal);
  } catch (error) {
    signal.throwIfAborted();
    logger.warn({ member: name, reason: describeError(error) }, 'cannot record a pre-shared key as used');
  }
}

/** After a restore the Member has another host, and after a rename the host has another Member. */
function needsBinding(earlier: UsedKey | undefined, { uid, peer }: UsedKey): boolean {
  if (earlier === undefined) return true;
  return earlier.isRevoked !== true && (earlier.uid === uid) !== (earlier.peer === peer);
}

/** Revokes the keys of all Members and links, used or not. Those that are active stay so. */
export async function revokeAllKeys(
  { store, clusterApi }: Pick<MemberKeyDeps, 'clusterApi' | 'store'>,
  signal: AbortSignal,
): Promise<void> {
  const view = viewStore(store);
  const declared = listDeclaredKeys(view, listKeyHolders(view)).map(
    ({ id, holder }) => [id, { holder: describeHolder(holder), uid: holder.metadata.uid ?? '' }] as const,
  );
  await updateUsedKeys(
    clusterApi,
    (keys) => [...declared, ...keys].map(([id, use]) => [id, { ...use, isRevoked: true }] as const),
    signal,
  );
}
