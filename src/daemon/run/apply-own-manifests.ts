import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { MemberStatus } from '../../api/generated/member.ts';
import type { Clock } from '../../base/clock.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { oneAtATime } from '../../base/keyed-mutex.ts';
import type { Store } from '../../consensus/store/store.ts';
import { manifestFieldManager } from '../../manifests/apply-manifest.ts';
import { reportFindings, type ManifestFindings } from '../../manifests/problems-condition.ts';
import { reconcileManifests, type ManifestsDeps } from '../../manifests/reconcile-manifests.ts';
import type { ManifestSource } from '../../manifests/sync-directory.ts';
import { editOwnStatus } from '../../membership/edit-own-status.ts';
import { createPruneJudges } from '../../plan/prune/create-prune-judges.ts';
import { backoffMs, pause } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import type { MemberContext } from './member-context.ts';

const backoff = { initialMs: 2_000, maxMs: 60_000 };

/** Continuously applies the directories that `--manifests` gave this member. */
export async function applyOwnManifests(
  context: MemberContext,
  { clusterApi, events, store }: Pick<ManifestsDeps, 'clusterApi' | 'events'> & { readonly store: Store },
  signal: AbortSignal,
): Promise<void> {
  const { clock, random, logger, config } = context;
  const sources = context.manifests.map((directory) => describeSource(config.name, directory));
  const deps = {
    clusterApi,
    events,
    revision: () => store.revision,
    judgePruning: createPruneJudges(store),
    clock,
    random,
    logger,
  };
  const publish = createPublisher(clusterApi, { name: config.name, sources }, clock);
  await Promise.all(
    sources.map((source) =>
      reconcileManifests(
        { ...deps, publish: (findings, until) => publish(source.id, findings, until) },
        source,
        signal,
      ),
    ),
  );
  // Clear the condition that an earlier run of this member with a manifest directory may have left.
  for (let failures = 1; sources.length === 0; failures += 1) {
    const isCleared = await publish('', { problems: [], warnings: [] }, signal).then(
      () => true,
      () => false,
    );
    if (isCleared || !(await pause(clock, backoffMs(backoff, failures, random), signal))) return;
  }
}

/** Returns a function that reports the findings of all directories in one condition of the Member. */
function createPublisher(
  clusterApi: ClusterApi,
  { name, sources }: { readonly name: string; readonly sources: readonly ManifestSource[] },
  clock: Clock,
): (source: string, findings: ManifestFindings, signal: AbortSignal) => Promise<void> {
  const bySource = new Map<string, ManifestFindings>();
  const serially = oneAtATime();
  let published: ManifestFindings | undefined;
  return (source, findings, signal) =>
    serially(async () => {
      const all = [...bySource.set(source, findings).values()];
      const merged = {
        problems: all.flatMap((one) => one.problems),
        warnings: all.flatMap((one) => one.warnings),
        contested: all.flatMap((one) => one.contested ?? []),
      };
      if (isDeepStrictEqual(merged, published)) return;
      const edit = (status: MemberStatus): void => {
        reportFindings(status, merged, clock.now());
        // An inventory outlives the flag, so this tells the API server which directories would still undo a command.
        status.manifestSources = sources.length === 0 ? undefined : sources.map(({ id }) => id);
      };
      const member = await editOwnStatus(
        clusterApi,
        { name, fieldManager: manifestFieldManager },
        edit,
        signal,
      );
      if (member === undefined) throw new Error(`the Member ${name} is missing, or has just changed`);
      published = merged;
    });
}

/** The id depends only on the member and the directory, so it is stable across restarts. */
function describeSource(memberName: string, directory: string): ManifestSource {
  const full = path.resolve(directory);
  const digest = sha256Hex(full).slice(0, 8);
  return { id: `${memberName}-${digest}`, directory: full, policy: 'enforce' };
}
