import { gitRepositoryLabel } from '../../api/cluster/git.ts';
import { judgeHealth } from '../../api/judge-health.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import type { Clock } from '../../base/clock.ts';
import { hasSameDesiredState } from '../../runtime/commit.ts';
import { createInformer, type InformerOptions } from '../../runtime/create-informer.ts';
import type { Informer } from '../../runtime/informer.ts';
import { formatKind } from '../kinds.ts';
import type { PlannedObject } from './plan-commit.ts';

/** One shared watch per kind in any repository. What it shows is reported only if the repository may read it. */
export interface ObjectWatches {
  /** Replaces the set of objects that trigger this repository. */
  follow(repository: string, objects: readonly PlannedObject[]): void;
  /** Returns the cached object, which may be stale. */
  get(planned: PlannedObject): KubernetesObject | undefined;
}

interface KindWatch {
  readonly informer: Informer<KubernetesObject>;
  readonly stop: AbortController;
  /** The keys of each repository's objects. */
  readonly followers: Map<string, ReadonlySet<string>>;
}

/** `progress` is a new message of an object that stays unhealthy. */
export type ObjectChange = 'health' | 'progress' | 'spec';

export function watchObjects(
  options: InformerOptions & { readonly clock: Clock },
  wake: (repository: string, change: ObjectChange) => void,
  signal: AbortSignal,
): ObjectWatches {
  const watches = new Map<string, KindWatch>();

  function open(resource: Resource<KubernetesObject>): KindWatch {
    const informer = createInformer(resource, { ...options, scope: { labelSelector: gitRepositoryLabel } });
    const watch: KindWatch = { informer, stop: new AbortController(), followers: new Map() };
    informer.subscribe(({ key, before, after }) => {
      const change = classifyChange(before, after, options.clock.now());
      if (change === undefined) return;
      for (const [repository, keys] of watch.followers) if (keys.has(key)) wake(repository, change);
    });
    // An object that was deleted before the first list causes no event.
    void informer.synced.then(() => {
      for (const repository of watch.followers.keys()) wake(repository, 'spec');
    });
    informer.start(AbortSignal.any([signal, watch.stop.signal]));
    watches.set(formatKind(resource), watch);
    return watch;
  }

  return {
    follow(repository, objects) {
      for (const { followers } of watches.values()) followers.delete(repository);
      for (const [kind, all] of Map.groupBy(objects, ({ resource }) => formatKind(resource))) {
        const watch = watches.get(kind) ?? (all[0] && open(all[0].resource));
        watch?.followers.set(repository, new Set(all.map(({ object }) => keyOf(object))));
      }
      for (const [kind, { followers, stop }] of watches) {
        if (followers.size > 0) continue;
        stop.abort(new Error('no repository has this kind any more'));
        watches.delete(kind);
      }
    },
    get: ({ resource, object }) => watches.get(formatKind(resource))?.informer.get(keyOf(object)),
  };
}

function classifyChange(
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
  nowMs: number,
): ObjectChange | undefined {
  if (before === undefined || after === undefined || !isUnchangedIgnoringStatus(before, after)) return 'spec';
  const earlier = judgeHealth(before, nowMs);
  const now = judgeHealth(after, nowMs);
  if (earlier?.reason !== now?.reason) return 'health';
  return earlier?.message === now?.message ? undefined : 'progress';
}

/** Whether the object is unchanged, apart from what hosts and controllers report. */
export function isUnchangedIgnoringStatus(
  before: KubernetesObject | undefined,
  after: KubernetesObject | undefined,
): boolean {
  if (before === undefined || after === undefined) return before === after;
  return (
    before.metadata.deletionTimestamp === after.metadata.deletionTimestamp &&
    hasSameDesiredState(before, after)
  );
}
