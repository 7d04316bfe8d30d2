import { apiError } from '../../api/api-error.ts';
import { sessions } from '../../api/generated/resources.ts';
import type { Session } from '../../api/generated/session.ts';
import { musterGroup, musterVersion } from '../../api/meta.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import { findRateLimitKey } from '../authn/user.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import { storagePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';

export interface StoredSession {
  readonly entry: StoredEntry;
  readonly session: Session;
}

export interface SessionStoreDeps {
  readonly store: WritableStore;
  readonly registry: Pick<KindRegistry, 'find'>;
}

const prefix = storagePrefix(musterGroup, sessions.plural);
/** The limit per user. The ServiceAccounts of one namespace count as one user, because a tenant can create any number of them. */
export const maxPerOwner = 32;

export function findSession(store: StoreReader, name: string): StoredSession | undefined {
  const entry = store.get(prefix + name);
  const stored = entry === undefined ? undefined : decode(entry);
  return stored?.session.metadata.deletionTimestamp === undefined ? stored : undefined;
}

export function listSessions(store: StoreReader): readonly StoredSession[] {
  return store.range(prefix).entries.map(decode);
}

/**
 * Writes the session in place of `former`, which is a redeemed code or the session's previous version. Returns false on a
 * conflict. Above the limit, the owner's least recently written sessions are deleted.
 */
export async function putSession(
  { store, registry }: SessionStoreDeps,
  { session, former }: { readonly session: Session; readonly former?: StoredEntry | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  const kind = registry.find(musterGroup, musterVersion, sessions.plural);
  if (kind === undefined)
    throw apiError('ServiceUnavailable', 'the Session kind is not available yet', { retryAfterSeconds: 1 });
  const key = prefix + session.metadata.name;
  const crowd = listSessions(store)
    .filter((one) => ownerOf(one.session) === ownerOf(session) && one.entry.key !== former?.key)
    .map(({ entry }) => entry)
    .toSorted((one, other) => other.revision - one.revision)
    .slice(maxPerOwner - 1, 2 * maxPerOwner);
  const gone = [...crowd, ...(former === undefined || former.key === key ? [] : [former])];
  const value = kind.codec.encode(session as unknown as JsonObject); // a Session is plain JSON data
  const result = await store.commit(
    {
      conditions: former === undefined ? [] : [{ key: former.key, revision: former.revision }],
      operations: [
        { kind: 'put', key, value },
        ...gone.map((one) => ({ kind: 'delete', key: one.key }) as const),
      ],
    },
    signal,
  );
  return result.kind !== 'conflict';
}

export async function deleteSession(store: WritableStore, name: string, signal: AbortSignal): Promise<void> {
  await store.commit({ conditions: [], operations: [{ kind: 'delete', key: prefix + name }] }, signal);
}

function decode(entry: StoredEntry): StoredSession {
  return { entry, session: decodeStoredJson(entry.value) as Session }; // only members write Sessions
}

function ownerOf({ spec: { user } }: Session): string {
  return findRateLimitKey(user);
}
