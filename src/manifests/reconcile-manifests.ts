import { isDeepStrictEqual } from 'node:util';
import { watch } from 'chokidar';
import { contestedCondition } from '../api/cluster/git.ts';
import { inventoryName } from '../api/declared/inventory.ts';
import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import { formatDiagnostic, type Diagnostic } from '../documents/document-error.ts';
import { backoffMs, isAborted, pause, type Random } from '../runtime/backoff.ts';
import type { EventRecorder } from '../runtime/record-event.ts';
import { alignTimer } from '../base/align-timer.ts';
import { invalidateChangedObjects } from './applied-objects.ts';
import { FightLedger } from './fights/fight-ledger.ts';
import type { ManifestFindings } from './problems-condition.ts';
import { createDirectoryReader, type DirectoryFiles } from './read-directory.ts';
import {
  syncDirectory,
  type ManifestSource,
  type SyncDeps,
  type SyncCache,
  type SyncResult,
} from './sync-directory.ts';

export interface ManifestsDeps extends SyncDeps {
  readonly events: EventRecorder;
  /** Returns the store's revision. */
  readonly revision: () => number;
  /** Called after every pass. If it fails, the pass is retried as after any other failure. */
  readonly publish?: (findings: ManifestFindings, signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
}

// An editor or a checkout writes many files, so one pass after the writes have stopped is enough.
const debounceMs = 300;
// Catches what the watcher cannot see (a swapped symbolic link, a network file system) and reverts drift.
const recheckMs = 60_000;
// A revert is checked sooner, so that a fight over its field is reported in seconds.
const afterRevertMs = 5_000;
const backoff = { initialMs: 500, maxMs: 30_000 };

/** Runs one pass. A recheck also reads every file again and reverts drift; other passes handle only changed files and retries. */
export type ManifestSync = (
  options: { readonly isRecheck: boolean },
  signal: AbortSignal,
) => Promise<SyncResult & { readonly recheckMs?: number }>;

/** Keeps the cluster equal to the files of a directory until the signal aborts. */
export async function reconcileManifests(
  parentDeps: ManifestsDeps,
  source: ManifestSource,
  signal: AbortSignal,
): Promise<void> {
  const deps = { ...parentDeps, logger: parentDeps.logger.child({ manifests: source.directory }) };
  const { clock, random } = deps;
  const changes = watchDirectory(source.directory, deps);
  const report = createReporter(deps, source);
  const sync = createManifestSync(deps, source);
  let failures = 0;
  let recheckAtMs = -Infinity;

  /** Returns whether everything is applied. */
  async function tryPass(): Promise<boolean> {
    try {
      const isRecheck = clock.monotonicMs() >= recheckAtMs;
      const result = await sync({ isRecheck }, signal);
      if (isRecheck) recheckAtMs = clock.monotonicMs() + alignTimer(clock, recheckMs);
      recheckAtMs = Math.min(recheckAtMs, clock.monotonicMs() + (result.recheckMs ?? Infinity));
      report(result);
      await deps.publish?.(result, signal);
      return result.problems.length === 0 && !result.isWaiting;
    } catch (error) {
      if (isAborted(signal)) return true;
      // While the member starts, or has no quorum, a few failures are normal.
      const log = failures === 4 ? 'warn' : 'debug';
      deps.logger[log]({ reason: describeError(error) }, 'cannot apply the manifests, retrying');
      return false;
    }
  }

  try {
    while (!isAborted(signal)) {
      failures = (await tryPass()) ? 0 : failures + 1;
      const untilRecheckMs = Math.max(1, Math.ceil(recheckAtMs - clock.monotonicMs()));
      await changes.wait(failures === 0 ? untilRecheckMs : backoffMs(backoff, failures, random), signal);
    }
  } finally {
    await changes.close();
  }
}

interface DirectoryChanges {
  /** Resolves after the time, or shortly after a change. A change since the last call also counts. */
  wait(ms: number, signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

function watchDirectory(directory: string, { clock, logger }: ManifestsDeps): DirectoryChanges {
  const state = { isChanged: false, waiting: new AbortController() };
  const watcher = watch(directory, { ignoreInitial: true, persistent: false })
    .on('all', () => {
      state.isChanged = true;
      state.waiting.abort();
    })
    .on('error', (error) => {
      logger.warn({ reason: describeError(error) }, 'watching the manifests failed; polling once a minute');
    });
  return {
    async wait(ms, signal) {
      state.waiting = new AbortController();
      if (!state.isChanged) await pause(clock, ms, AbortSignal.any([signal, state.waiting.signal]));
      if (!state.isChanged) return;
      await pause(clock, debounceMs, signal);
      state.isChanged = false;
    },
    close: () => watcher.close(),
  };
}

/** Logs each finding once, and records an Event for users who have only API access. */
function createReporter(
  { events, logger }: Pick<ManifestsDeps, 'events' | 'logger'>,
  source: ManifestSource,
): (result: SyncResult) => void {
  let told = new Set<string>();
  return ({ problems, warnings, contested = [], inventory }) => {
    const about = {
      ...inventory,
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { ...inventory.metadata, ...inventoryName(source.id) },
    };
    const isNew = (found: Diagnostic): boolean => !told.has(formatDiagnostic(found));
    for (const found of problems.filter(isNew)) {
      logger.warn({ ...found }, 'a manifest was not applied');
      events.record(about, 'Warning', 'ManifestNotApplied', formatDiagnostic(found));
    }
    for (const found of warnings.filter(isNew)) {
      logger.warn({ ...found }, 'a manifest has a warning');
      events.record(about, 'Warning', 'ManifestWarning', formatDiagnostic(found));
    }
    for (const found of contested.filter(isNew)) {
      logger.warn({ ...found }, 'another writer keeps changing an object of the manifests');
      events.record(about, 'Warning', contestedCondition, formatDiagnostic(found));
    }
    const now = new Set([...problems, ...warnings, ...contested].map(formatDiagnostic));
    if (told.size > 0 && now.size === 0) logger.info({}, 'all manifests are applied again');
    told = now;
  };
}

/** `revision` returns the store's revision. */
export function createManifestSync(
  deps: SyncDeps & Pick<ManifestsDeps, 'clock' | 'revision'>,
  source: ManifestSource,
): ManifestSync {
  const read = createDirectoryReader(source.directory);
  const fights = new FightLedger(deps.clock);
  const memory: SyncCache = { parsed: new WeakMap(), applied: new Map(), fights };
  let lastFiles: DirectoryFiles | undefined;
  let settled:
    { readonly files: DirectoryFiles; readonly revision: number; readonly result: SyncResult } | undefined;
  return async ({ isRecheck }, signal) => {
    // The revision is read before the files, so that any later write, including this pass's own, causes a comparison next time.
    const revision = deps.revision();
    const files = await read({ trustsTimestamps: !isRecheck });
    // Skip if nothing changed: comparing every object once a minute would be much of an idle member's work.
    if (revision === settled?.revision && isDeepStrictEqual(files, settled.files)) return settled.result;
    if (isRecheck) await invalidateChangedObjects(deps.clusterApi, memory.applied, signal);
    if (!isDeepStrictEqual(files, lastFiles)) lastFiles = files;
    const beganAtMs = deps.clock.monotonicMs();
    fights.beginPass(lastFiles);
    const result = await syncDirectory(deps, { ...source, files }, memory, signal);
    fights.endRequest();
    const soonMs = Math.min(
      fights.findRecheckMs(beganAtMs) ?? Infinity,
      fights.hasRevertedSince(beganAtMs) ? afterRevertMs : Infinity,
    );
    const isCalm = result.problems.length === 0 && soonMs === Infinity;
    settled = isRecheck && isCalm ? { files, revision, result } : undefined;
    return soonMs === Infinity ? result : { ...result, recheckMs: soonMs };
  };
}
