import { ignoreReasons } from '../api/api-error.ts';
import { findShutdown } from '../api/cluster/shutdown.ts';
import type { Instance } from '../api/generated/instance.ts';
import { clusters as resource, instances as instanceResource } from '../api/generated/resources.ts';
import { clusterName, controllerComponent } from '../api/names.ts';
import { planShutdown } from '../reconcilers/cluster/shutdown.ts';
import { planStandby } from '../reconcilers/healing/standby.ts';
import { mergeKeys, ownKeys, relatedKeys } from '../runtime/key-stream.ts';
import { commitDraft } from './commit-draft.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { gatherStandbyFacts } from './healing/standby.ts';
import { createKeyedController } from './keyed-controller.ts';
import { createBootOrderLookups } from './views/maintenance-view.ts';
import type { ClusterView } from './views/cluster-view.ts';
import { runForEach } from '../base/run-for-each.ts';

const recheckMs = 250;
/** Bounds a pass, so that progress is reported, and a cancellation is seen, while thousands of instances are written. */
const maxWrites = 200;

/** Carries out the Cluster's `spec.shutdown`, and releases the instances when it has ended. */
export function createShutdownController(
  clusterView: ClusterView,
  isColdStart: boolean,
  tools: ControllerTools,
): Controller {
  const { clusters, instances, members } = clusterView.informers;
  const { clock, clusterApi, events } = tools;
  const { bootOf } = createBootOrderLookups(clusterView);
  let atStart: { readonly request: string | undefined } | undefined;

  async function mark(
    { metadata }: Instance,
    heldForShutdown: true | null,
    signal: AbortSignal,
  ): Promise<void> {
    const options = { subresource: 'status', fieldManager: controllerComponent } as const;
    await clusterApi
      .mergePatch(instanceResource, metadata, { status: { heldForShutdown } }, options, signal)
      .catch(ignoreReasons('NotFound'));
  }

  const keys = mergeKeys(
    ownKeys(clusters, ({ before, after }) => before?.metadata.generation !== after?.metadata.generation),
    // Requeue for held instances too, because the cache may show a hold only after the shutdown has ended.
    relatedKeys(instances, ({ after }) => (after?.status?.heldForShutdown === true ? [clusterName] : []), {
      quietMs: recheckMs,
      clock,
    }),
  );
  return createKeyedController(tools, {
    name: 'shutdown',
    workers: 1,
    keys,
    async handle(_key, signal) {
      const stored = clusters.get(clusterName);
      if (stored === undefined) return undefined;
      atStart ??= { request: isColdStart ? stored.spec?.shutdown?.request : undefined };
      const { status, hold, release } = planShutdown(stored, {
        members: members.list(),
        instances: instances.list(),
        bootOf,
        findCopyProblem: (instance) =>
          planStandby(instance, gatherStandbyFacts(clusterView, instance, clock.now())).problem,
        outdatedRequest: atStart.request,
        nowMs: clock.now(),
      });
      await Promise.all(hold.slice(0, maxWrites).map((instance) => mark(instance, true, signal)));
      // Release the instances one at a time, so that a member never sees one released before another that boots earlier.
      await runForEach(release.slice(0, maxWrites), (instance) => mark(instance, null, signal), signal);
      const draft = { ...stored, status: { ...stored.status, shutdown: status } };
      const written = await commitDraft(clusterApi, { resource, stored, draft }, signal);
      // Clear the ended request. A manifest that is saved now, and applied after a later shutdown, would otherwise start another.
      if (status?.state === 'Ended' && written.spec?.shutdown?.request === status.request) {
        const cleared = { ...written, spec: { ...written.spec, shutdown: undefined } };
        await commitDraft(clusterApi, { resource, stored: written, draft: cleared }, signal);
      }
      if (status !== undefined && status.state !== stored.status?.shutdown?.state)
        events.record(stored, 'Normal', `Shutdown${status.state}`, status.message);
      const isAtRest = findShutdown(stored) === undefined && findShutdown(draft) === undefined;
      return isAtRest && release.length === 0 ? undefined : { recheckMs };
    },
  });
}
