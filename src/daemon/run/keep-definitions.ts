import { definitionPrefix } from '../../apiserver/registry/storage-key.ts';
import { trustSchemas } from '../../apiserver/schema/definition/check-version.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { createCrdSync, readCrds, type SyncCrdsDeps } from '../../manifests/sync-definitions.ts';

/** Returns a function that makes the cluster's CRDs those in `directory`. It reads them only if a stored one has changed. */
export function keepDefinitions(
  deps: SyncCrdsDeps & { readonly store: Pick<StoreReader, 'range'> },
  directory: string,
): (signal: AbortSignal) => Promise<void> {
  const sync = createCrdSync(deps);
  let synced: string | undefined;
  return async (signal) => {
    // Read first: what is written meanwhile, also by this sync, is compared the next time.
    const { entries } = deps.store.range(definitionPrefix);
    const stored = entries.map(({ key, revision }) => `${key} ${revision}`).join();
    if (stored === synced) return;
    const definitions = await readCrds(directory);
    for (const { spec } of definitions) trustSchemas(spec.versions);
    await sync(definitions, signal);
    synced = stored;
  };
}
