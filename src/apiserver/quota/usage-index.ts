import { isTemporarySnapshot, temporaryLabel } from '../../api/capture/build-capture.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { trashItems } from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { readBytes } from '../../api/placement/demand.ts';
import { memoize } from '../../base/memoize.ts';
import type { StoreReader, StoredEntry } from '../../consensus/store/store.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { storedBytesInclude } from '../builtin-controllers/ownership-index.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { followEntries } from '../registry/follow-prefix.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { ComputeLedger, type InstanceClaim, type ProfileClaim } from './compute-ledger.ts';
import { instancePrefix, profilePrefix, quotaPrefix, snapshotPrefix } from './prefixes.ts';

/** Each namespace's usage, at the revision of this member's cache. Temporary snapshots are no part of it. */
export interface UsageIndex {
  countOf(prefix: string, namespace: string): number;
  /** Returns the stored bytes of the namespace's objects, excluding quotas. */
  bytesOf(namespace: string): number;
  /** The sum of `sizeOf` over its volumes or its images. */
  sizeOf(prefix: string, namespace: string): number;
  computeOf(namespace: string): ComputeLedger;
  listTemporarySnapshots(namespace: string): readonly StoredEntry[];
  close(): void;
}

const claimPrefixes = [
  ['profiles', profilePrefix],
  ['instances', instancePrefix],
] as const;

const trashPrefix = prefixOf(trashItems);

export function createUsageIndex(store: StoreReader): UsageIndex {
  const bytes = new Map<string, number>();
  const ledgers = new Map<string, ComputeLedger>();
  const temporary = new Map<string, Map<string, StoredEntry>>();
  // Entries are immutable, so a sum decodes only those that have changed.
  const sizeOfEntry = memoize(({ value }: StoredEntry) => sizeOf(decodeStoredJson(value)));
  const weigh = (key: string, entry: StoredEntry | undefined, previous?: StoredEntry): void => {
    const namespace = namespaceOf(key);
    // Trash items do not count against the quota, because the members enforce a separate size limit on them.
    if (namespace === undefined || key.startsWith(quotaPrefix) || key.startsWith(trashPrefix)) return;
    const more = weighEntry(entry) - weighEntry(previous);
    if (key.startsWith(snapshotPrefix)) noteSnapshot(temporary, namespace, key, entry);
    bytes.set(namespace, (bytes.get(namespace) ?? 0) + more);
    const ledger = ledgers.get(namespace);
    if (ledger !== undefined) noteClaim(ledger, key, entry);
  };
  const close = followEntries(store, '/registry/', {
    clear() {
      bytes.clear();
      ledgers.clear();
      temporary.clear();
    },
    put: weigh,
  });
  return {
    close,
    countOf(prefix, namespace) {
      const { entries, remaining } = store.range(`${prefix}${namespace}/`, { limit: 1 });
      const free = prefix === snapshotPrefix ? temporary.get(namespace)?.size : undefined;
      return entries.length + remaining - (free ?? 0);
    },
    listTemporarySnapshots: (namespace) => [...(temporary.get(namespace)?.values() ?? [])],
    bytesOf: (namespace) => bytes.get(namespace) ?? 0,
    sizeOf: (prefix, namespace) =>
      store.range(`${prefix}${namespace}/`).entries.reduce((sum, entry) => sum + sizeOfEntry(entry), 0),
    computeOf(namespace) {
      const known = ledgers.get(namespace);
      if (known !== undefined) return known;
      const ledger = new ComputeLedger();
      for (const [, prefix] of claimPrefixes) {
        for (const entry of store.range(`${prefix}${namespace}/`).entries)
          noteClaim(ledger, entry.key, entry);
      }
      ledgers.set(namespace, ledger);
      return ledger;
    },
  };
}

/** Returns the bytes with which a stored object counts. */
export function weighEntry(entry: Pick<StoredEntry, 'key' | 'value'> | undefined): number {
  return entry === undefined || isTemporaryEntry(entry) ? 0 : entry.value.length;
}

export function isTemporaryEntry(entry: Pick<StoredEntry, 'key' | 'value'>): boolean {
  return (
    entry.key.startsWith(snapshotPrefix) &&
    storedBytesInclude(entry, `"${temporaryLabel}"`) &&
    isTemporarySnapshot(metadataOf(decodeStoredJson(entry.value) as JsonObject)) // validated when it was stored
  );
}

function noteSnapshot(
  temporary: Map<string, Map<string, StoredEntry>>,
  namespace: string,
  key: string,
  entry: StoredEntry | undefined,
): void {
  const own = temporary.get(namespace) ?? new Map<string, StoredEntry>();
  if (entry !== undefined && isTemporaryEntry(entry)) own.set(key, entry);
  else own.delete(key);
  if (own.size === 0) temporary.delete(namespace);
  else temporary.set(namespace, own);
}

/** `/registry/<group>/<plural>/<namespace>/<name>`; cluster-scoped objects have one segment less. */
function namespaceOf(key: string): string | undefined {
  const segments = key.split('/');
  return segments.length === 6 ? segments[4] : undefined;
}

function noteClaim(ledger: ComputeLedger, key: string, entry: StoredEntry | undefined): void {
  for (const [kind, prefix] of claimPrefixes) {
    if (!key.startsWith(prefix)) continue;
    const name = key.slice(key.lastIndexOf('/') + 1);
    ledger.note({
      kind,
      name,
      claim: entry === undefined ? undefined : quotaClaimOf(decodeStoredJson(entry.value)),
    });
  }
}

/** Extracts the quota-relevant fields of an instance or profile, so that the rest is not kept in memory. */
export function quotaClaimOf(object: unknown): InstanceClaim & ProfileClaim {
  const { spec, status } = object as Partial<Instance>; // validated against its schema
  const { devices, profiles, resources, type } = spec ?? {};
  return { devices, profiles, resources, type, runsWith: status?.runsWith, mayHoldData: mayHoldData(object) };
}

/** Whether an instance or volume has a disk, or is about to get the data of another. */
export function mayHoldData(object: unknown): boolean {
  const { spec, status } = object as Partial<Instance>; // validated against its schema; a volume has the same fields, or lacks them
  return status?.member !== undefined || spec?.renamedFrom !== undefined || spec?.from?.kind === 'Snapshot';
}

/** The size that a volume asks for, or that of an image's file; 0 where it is not set. */
export function sizeOf(object: unknown): number {
  const { spec, status } = object as Partial<Pick<StorageVolume, 'spec'> & Pick<Image, 'status'>>; // validated against its schema
  return status?.sizeBytes ?? readBytes(spec?.size);
}
