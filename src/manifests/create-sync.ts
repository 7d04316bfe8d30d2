import { isDeepStrictEqual } from 'node:util';
import { forgetChanged } from './applied-objects.ts';
import { createDirectoryReader, type DirectoryFiles } from './read-directory.ts';
import {
  syncDirectory,
  type ManifestSource,
  type SyncDeps,
  type SyncMemory,
  type SyncResult,
} from './sync-directory.ts';

/** Runs one pass. A recheck also reads every file again and reverts drift; other passes handle only changed files and retries. */
export type Sync = (options: { readonly isRecheck: boolean }, signal: AbortSignal) => Promise<SyncResult>;

/** `revision` returns the store's revision. */
export function createSync(
  deps: SyncDeps & { readonly revision: () => number },
  source: ManifestSource,
): Sync {
  const read = createDirectoryReader(source.directory);
  const memory: SyncMemory = { parsed: new WeakMap(), applied: new Map() };
  let settled:
    { readonly files: DirectoryFiles; readonly revision: number; readonly result: SyncResult } | undefined;
  return async ({ isRecheck }, signal) => {
    // The revision is read before the files, so that any later write, including this pass's own, causes a comparison next time.
    const revision = deps.revision();
    const files = await read({ trustsTimestamps: !isRecheck });
    // Skip if nothing changed: comparing every object once a minute would be much of an idle member's work.
    if (revision === settled?.revision && isDeepStrictEqual(files, settled.files)) return settled.result;
    if (isRecheck) await forgetChanged(deps.clusterApi, memory.applied, signal);
    const result = await syncDirectory(deps, { ...source, files }, memory, signal);
    settled = isRecheck && result.problems.length === 0 ? { files, revision, result } : undefined;
    return result;
  };
}
