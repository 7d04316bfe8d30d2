import { followPrefix } from '../../apiserver/registry/follow-prefix.ts';
import { encodeTombstone, type Tombstone } from '../../consensus/membership/peer-entry.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import { parseRotation, type CaRotation } from './rotation-record.ts';

/**
 * The store key of the rotation. It is deliberately not an API object: otherwise any user who can read Secrets, including
 * an attacker who became an admin with the leaked key, would get the new key too.
 */
const key = '/muster/authority-exchange';

/** The tombstone of a member that was removed as compromised, whose keys may have leaked. */
export interface CompromisedMemberTombstone {
  readonly entry: StoredEntry;
  readonly tombstone: Tombstone;
}

export interface RotationWrite {
  /** The revision at which the caller read the record. The write is conditional on it. */
  readonly revision: number;
  readonly term?: number;
  /** The leaks that caused this rotation. The same write marks them as handled. */
  readonly leaks?: readonly CompromisedMemberTombstone[];
}

/** The rotation record, which is the only membership data that bypasses the API (ADR 50). */
export interface StoredRotation {
  /** Reads from this member's cache. */
  read(): { readonly revision: number; readonly exchange: CaRotation | undefined };
  /** Resolves when the cache has all earlier writes. */
  refresh(signal: AbortSignal): Promise<void>;
  /** Returns whether the write was committed. */
  write(next: CaRotation, write: RotationWrite, signal: AbortSignal): Promise<boolean>;
  /** Calls back now and after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

export function openStoredRotation(store: WritableStore): StoredRotation {
  return {
    read() {
      const entry = store.get(key);
      if (entry === undefined) return { revision: 0, exchange: undefined };
      return { revision: entry.revision, exchange: parseRotation(Buffer.from(entry.value).toString(), key) };
    },
    refresh: (signal) => store.readBarrier(signal),
    async write(next, { revision, term, leaks = [] }, signal) {
      const { kind } = await store.commit(
        {
          conditions: [
            { key, revision },
            ...leaks.map(({ entry }) => ({ key: entry.key, revision: entry.revision })),
          ],
          operations: [
            { kind: 'put', key, value: Buffer.from(JSON.stringify(next)) },
            ...leaks.map(markDone),
          ],
          ...(term === undefined ? {} : { term }),
        },
        signal,
      );
      return kind === 'committed';
    },
    subscribe: (changed) => followPrefix(store, key, { reset: changed, change: changed }),
  };
}

function markDone({ entry, tombstone }: CompromisedMemberTombstone) {
  const { hasKeys: _done, reason, ...farewell } = tombstone;
  return { kind: 'put', key: entry.key, value: encodeTombstone(tombstone, reason, farewell) } as const;
}
