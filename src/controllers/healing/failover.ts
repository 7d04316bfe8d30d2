import { clusterLinks, storageVolumes } from '../../api/generated/resources.ts';
import { findUnreachableSince, evaluateFailover } from '../../reconcilers/clusterlink/failover.ts';
import { ownKeys } from '../../runtime/key-stream.ts';
import type { Controller, ControllerTools } from '../controller.ts';
import { createKeyedController } from '../keyed-controller.ts';
import type { ClusterView } from '../views/cluster-view.ts';
import { runFailover, type RunFailoverDeps } from './take-over.ts';

// Polled, because neither an unreachable cluster nor an aging replica causes an event.
const recheckMs = 5_000;
// The deadline is long, because each of several fence devices may take a minute to fail.
const deadlineMs = 600_000;

/** Takes over the standby namespaces of a linked cluster that has become unreachable, after fencing its hosts. */
export function createFailoverController(
  { informers, indexes, references }: ClusterView,
  tools: ControllerTools & RunFailoverDeps,
): Controller {
  const { clock, clusterApi } = tools;
  // Timed on this leader's own clock, because the stored time may predate an outage of this whole cluster.
  const silences = new Map<string, { readonly silence: string | undefined; readonly sinceMs: number }>();
  const keys = ownKeys(
    informers.links,
    ({ before, after }) => before?.metadata.generation !== after?.metadata.generation,
  );
  return createKeyedController(tools, {
    name: 'failover',
    deadlineMs,
    workers: 4,
    keys,
    async handle(key, signal) {
      const link = await clusterApi.get(clusterLinks, { name: key }, signal);
      const silence = link && findUnreachableSince(link);
      const known = silences.get(key);
      const sinceMs = known !== undefined && known.silence === silence ? known.sinceMs : clock.monotonicMs();
      if (link?.spec.failover === undefined) silences.delete(key);
      else silences.set(key, { silence, sinceMs });
      if (link === undefined) return undefined;
      const verdict = evaluateFailover(link, {
        getNamespace: (namespace) => informers.namespaces.get(namespace),
        instancesIn: indexes.instancesByNamespace.of,
        volumesOf: (instance) =>
          references
            .keysNamedBy(instance, storageVolumes)
            .flatMap((one) => informers.storageVolumes.get(one) ?? []),
        devices: informers.fenceDevices.list(),
        silentMs: clock.monotonicMs() - sinceMs,
        nowMs: clock.now(),
      });
      await runFailover(tools, link, verdict, signal);
      return verdict && { recheckMs };
    },
  });
}
