// A backup does not know which sessions were ended and which members were removed after it, so a restore trusts none of them.
import { randomUUID } from 'node:crypto';
import { secrets, type Secret } from '../../../api/builtin.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import type { Member } from '../../../api/generated/member.ts';
import { members, sessions } from '../../../api/generated/resources.ts';
import { systemNamespace } from '../../../api/names.ts';
import { viewStore, type StoreView } from '../../../apiserver/admission/store-view.ts';
import { prefixOf, storageKey } from '../../../apiserver/registry/storage-key.ts';
import { decodePeer, peersPrefix } from '../../../consensus/membership/peer-entry.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';
import { parseJoinTokenSecret } from '../../../membership/client/join-token-secret.ts';
import { describeHolder, listDeclaredKeys } from '../../../membership/preshared/declared-key.ts';
import {
  buildUsedKeysSecret,
  encodeUsedKeys,
  parseUsedKeys,
  usedKeysSecretRef,
  type UsedKey,
} from '../../../membership/preshared/used-keys.ts';

export interface Revocation {
  readonly operations: readonly WriteOperation[];
  /** The members whose pre-shared keys are revoked. */
  readonly revoked: readonly string[];
}

export function listMemberNames(entries: readonly StoredEntry[]): readonly string[] {
  return viewEntries(entries)
    .list(members)
    .map(({ metadata }) => metadata.name);
}

/** Deletes all Sessions and join tokens. Only the pre-shared keys of the members in `rejoining` admit one more host. */
export function revokeRestoredAccess(
  entries: readonly StoredEntry[],
  rejoining: readonly string[],
  nowMs: number,
): Revocation {
  const view = viewEntries(entries);
  const tokens = view.list(secrets, systemNamespace).filter((one) => parseJoinTokenSecret(one) !== undefined);
  const deletions = [
    ...entries.map(({ key }) => key).filter((key) => key.startsWith(prefixOf(sessions))),
    ...tokens.map(({ metadata }) => storageKey(prefixOf(secrets), metadata)),
  ].map((key): WriteOperation => ({ kind: 'delete', key }));
  const stored = view.get(secrets, usedKeysSecretRef);
  const { keys, revoked } = decideKeys(view, listHostKeys(entries), rejoining);
  if (keys.size === 0) return { operations: deletions, revoked };
  const data = encodeUsedKeys(new Map([...parseUsedKeys(stored), ...keys]));
  const value = Buffer.from(JSON.stringify({ ...(stored ?? buildRecord(nowMs)), data }));
  const key = storageKey(prefixOf(secrets), usedKeysSecretRef);
  return { operations: [...deletions, { kind: 'put', key, value }], revoked };
}

/** Returns the entries to change in the record of used keys. */
function decideKeys(
  view: StoreView,
  hostKeys: ReadonlySet<string>,
  rejoining: readonly string[],
): { readonly keys: ReadonlyMap<string, UsedKey>; readonly revoked: readonly string[] } {
  const used = parseUsedKeys(view.get(secrets, usedKeysSecretRef));
  const all = view.list(members);
  const named = all.filter(({ metadata }) => rejoining.includes(metadata.name));
  const others = all.filter((member) => !named.includes(member));
  const keys = new Map<string, UsedKey>();
  // A key that was unused in the backup is revoked too: its host may have joined and been removed since.
  const closed = listDeclaredKeys(view, others);
  for (const { id, holder } of closed)
    keys.set(id, {
      holder: describeHolder(holder),
      uid: holder.metadata.uid ?? '',
      ...used.get(id),
      isRevoked: true,
    });
  for (const [id, use] of used) {
    const isOwner = ({ metadata }: Member): boolean => metadata.uid === use.uid;
    if (others.some(isOwner)) keys.set(id, { ...use, isRevoked: true });
    else if (named.some(isOwner) && hostKeys.has(use.peer ?? '')) keys.set(id, { ...use, peer: undefined });
  }
  return { keys, revoked: closed.map(({ holder }) => holder.metadata.name) };
}

function listHostKeys(entries: readonly StoredEntry[]): ReadonlySet<string> {
  const peers = entries.filter(({ key }) => key.startsWith(peersPrefix));
  return new Set(peers.map(({ value }) => decodePeer(value).publicKeySha256));
}

function buildRecord(nowMs: number): Secret {
  const secret = buildUsedKeysSecret({});
  return {
    ...secret,
    metadata: { ...secret.metadata, uid: randomUUID(), creationTimestamp: formatTimestamp(nowMs) },
  };
}

function viewEntries(entries: readonly StoredEntry[]): StoreView {
  const byKey = new Map(entries.map((entry) => [entry.key, entry]));
  return viewStore({
    get: (key) => byKey.get(key),
    range: (prefix) => ({
      revision: 0,
      remaining: 0,
      entries: entries.filter(({ key }) => key.startsWith(prefix)),
    }),
  });
}
