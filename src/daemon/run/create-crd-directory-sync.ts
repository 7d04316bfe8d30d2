import { definitionPrefix } from '../../apiserver/registry/storage-key.ts';
import { skipValidationOfSchemas } from '../../apiserver/schema/definition/check-version.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { createCrdSync, readCrds, type SyncCrdsDeps } from '../../manifests/sync-definitions.ts';

/** Returns a function that syncs the cluster's CRDs with `directory`. It reads the files only if a stored CRD has changed. */
export function createCrdDirectorySync(
  deps: SyncCrdsDeps & { readonly store: Pick<StoreReader, 'range'> },
  directory: string,
): (signal: AbortSignal) => Promise<void> {
  const sync = createCrdSync(deps);
  let synced: string | undefined;
  return async (signal) => {
    // Read before syncing, so that a concurrent write, including this sync's own, is compared on the next call.
    const { entries } = deps.store.range(definitionPrefix);
    const stored = entries.map(({ key, revision }) => `${key} ${revision}`).join();
    if (stored === synced) return;
    const definitions = await readCrds(directory);
    for (const { spec } of definitions) skipValidationOfSchemas(spec.versions);
    await sync(definitions, signal);
    synced = stored;
  };
}
