import { events, type Event } from '../../api/builtin.ts';
import { notifiers } from '../../api/generated/resources.ts';
import type { Logger } from '../../base/logger.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { isSelected } from '../../reconcilers/notifier/select-events.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import type { Informer } from '../../runtime/informer.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import { hasSpecChanged } from '../../runtime/what-changed.ts';
import { createWorkQueue, type WorkResult } from '../../runtime/work-queue.ts';
import { deliver, type DeliveryDeps, type NotifierDeliveryState } from './deliver.ts';

/** Sends the Events of all Notifiers until the signal aborts. Runs on the leader. */
export async function reconcileNotifiers(
  deps: DeliveryDeps & { readonly logger: Logger },
  signal: AbortSignal,
): Promise<void> {
  const { clock, clusterApi, logger, random } = deps;
  const options = { clusterApi, clock, random, logger };
  const informer = createInformer(notifiers, options);
  const queue = createWorkQueue({
    ...options,
    name: notifiers.plural,
    workers: 4,
    deadlineMs: 60_000,
    handle,
  });
  const paces = new Map<string, NotifierDeliveryState>();
  let following: { readonly cache: Informer<Event>; readonly stopped: AbortController } | undefined;

  /** Started on demand, so that a cluster without a Notifier does not cache its Events. */
  function followEvents(): Informer<Event> {
    if (following !== undefined) return following.cache;
    following = { cache: createInformer(events, options), stopped: new AbortController() };
    following.cache.subscribe(({ after }) => {
      for (const { metadata, spec } of informer.list())
        if (after !== undefined && isSelected(spec, after)) queue.add(metadata.name);
    });
    following.cache.start(AbortSignal.any([signal, following.stopped.signal]));
    return following.cache;
  }

  async function handle(name: string, until: AbortSignal): Promise<WorkResult | undefined> {
    // Reads from the API, because the cache may not show yet which Events were sent last.
    const stored = await clusterApi.get(notifiers, { name }, until);
    if (stored === undefined) {
      paces.delete(name);
      if (informer.list().length > 0) return undefined;
      following?.stopped.abort();
      following = undefined;
      return undefined;
    }
    const cache = followEvents();
    await raceWithAbort(cache.synced, until);
    const generation = `${stored.metadata.uid ?? ''} ${stored.metadata.generation ?? 0}`;
    const known = paces.get(name);
    const pace =
      known?.generation === generation ? known : { generation, notBeforeMs: 0, failures: 0, upTo: undefined };
    paces.set(name, pace);
    return deliver(deps, stored, cache.list(), pace, until);
  }

  informer.start(signal);
  ownKeys(informer, hasSpecChanged).feed(queue, signal);
  await queue.run(signal);
}
