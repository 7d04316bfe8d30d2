import { isDeepStrictEqual } from 'node:util';

import { overruledAnnotation } from '../../../src/api/declared/overruled.ts';
import { findSkipCause } from '../../../src/api/declared/refusals.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { findDrift } from '../../../src/manifests/git/find-drift.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { desiredStateOf } from '../../../src/runtime/commit.ts';
import type { Declaration } from '../declared/declaration.ts';
import type { Manifests } from '../declared/manifests.ts';
import type { Manifest } from '../history/apply-object.ts';
import { formatTime } from '../history/format-script.ts';
import type { Run } from '../history/run.ts';

/** They come back once after Muster has deleted them, which `outlive.ts` checks. */
const expiring = new Set(['Operation', 'Snapshot']);
/** The state of the object at each manifest's last dry run. */
const checked = new WeakMap<Manifest, object | undefined>();
const checking = new WeakSet<Run>();

/**
 * Guarantee 9: a dry run of unchanged manifests changes nothing, unless a user has edited the object. A dry run finds a
 * fight without winning a race. `changed` saves time: it skips the objects in which the observer has seen no change.
 */
export async function checkManifests(run: Run, which: 'all' | 'changed'): Promise<void> {
  const { manifests, observer, signal } = run;
  if (manifests === undefined || (which === 'changed' && checking.has(run))) return;
  const due = manifests.list().filter(({ manifest }) => {
    if (which === 'all' || manifest === undefined || !checked.has(manifest)) return true;
    return !isDeepStrictEqual(checked.get(manifest), readObserved(manifest));
  });
  function readObserved({ resource, object }: Manifest): object | undefined {
    const live = observer.get(resource, object.metadata.name);
    return live && desiredStateOf(live);
  }
  if (due.length === 0) return;
  checking.add(run);
  await run.world
    .withApi(async (api) => {
      for (const declaration of due) {
        const { manifest } = declaration;
        const state = manifest && readObserved(manifest);
        if (manifest !== undefined && (await check(run, manifests, { api, signal }, declaration, manifest)))
          checked.set(manifest, state);
      }
    })
    // The API is down, or the commands were killed. The next step checks again.
    .catch(() => undefined);
  checking.delete(run);
}

/** Returns whether it has come to a verdict. */
async function check(
  run: Run,
  manifests: Manifests,
  { api, signal }: { readonly api: ClusterApi; readonly signal: AbortSignal },
  declaration: Declaration,
  manifest: Manifest,
): Promise<boolean> {
  const startMs = performance.now();
  const { kind, metadata } = manifest.object;
  const isUnedited = (live?: KubernetesObject): boolean =>
    declaration.manifest === manifest &&
    declaration.isUnedited(startMs, live?.metadata.uid ?? manifests.findUid(manifest)) &&
    run.recording.disasters.every(({ endMs }) => endMs < startMs);
  if (run.observer.get(manifest.resource, metadata.name) !== undefined && !isUnedited()) return false;
  const { live, result } = await manifests.dryRun(api, manifest, signal);
  // A write between the two requests would look like a difference.
  const again = result instanceof Error ? await api.get(manifest.resource, metadata, signal) : result;
  if (again?.metadata.resourceVersion !== live?.metadata.resourceVersion || !isUnedited(live)) return false;
  const problem = describeProblem(kind, live, result);
  if (
    problem !== undefined &&
    !run.recording.violations.some(({ rule }) => rule === `${kind} ${problem.rule}`)
  )
    run.report(
      9,
      `${kind} ${problem.rule}`,
      `at ${formatTime(startMs)}, the unchanged manifest of ${kind} ${metadata.name} ${problem.text}`,
    );
  if (findSkipCause(result) !== undefined) run.recording.reached.add('skipped object');
  if (live?.metadata.annotations?.[overruledAnnotation] !== undefined)
    run.recording.reached.add(`overruled ${kind}`);
  return true;
}

function describeProblem(
  kind: string,
  live: KubernetesObject | undefined,
  result: Error | KubernetesObject,
): { readonly rule: string; readonly text: string } | undefined {
  if (live === undefined)
    return result instanceof Error || expiring.has(kind)
      ? undefined
      : { rule: 'recreated', text: 'would create it again' };
  if (live.metadata.deletionTimestamp !== undefined) return undefined;
  if (result instanceof Error) return { rule: 'refused', text: `is refused: ${result.message}` };
  const fields = findDrift(live, result)?.fields?.join(', ');
  return fields === undefined ? undefined : { rule: 'reverted', text: `would change ${fields}` };
}
