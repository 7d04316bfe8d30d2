import { isApiError } from '../api/api-error.ts';
import { isKeptExpired } from '../api/declared/expired.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances as resource } from '../api/generated/resources.ts';
import { nowLowerBound } from '../base/clock.ts';
import { isDeleting } from '../reconcilers/finalizers.ts';
import type { Informer } from '../runtime/informer.ts';
import { ownKeys } from '../runtime/key-stream.ts';
import type { Controller, ControllerTools } from './controller.ts';
import { createKeyedController } from './keyed-controller.ts';

// Caps the recheck, because a timer cannot run for longer than a few weeks.
const longestWaitMs = 3_600_000;
// A profile can end the protection, which causes no event here.
const refusedRecheckMs = 60_000;

/** Deletes each instance at its `spec.expiresAt`. The API server refuses that for a protected one, as it would for a user. */
export function createExpiredInstancesController(
  instances: Informer<Instance>,
  tools: ControllerTools,
): Controller {
  const { clock, clusterApi, events } = tools;
  return createKeyedController(tools, {
    name: 'expired-instances',
    workers: 2,
    keys: ownKeys(instances, ({ after }) => mayExpire(after)),
    async handle(key, signal) {
      const stored = instances.get(key);
      if (!mayExpire(stored)) return undefined;
      const { expiresAt = '' } = stored.spec;
      const leftMs = Date.parse(expiresAt) - nowLowerBound(clock);
      if (leftMs > 0) return { recheckMs: Math.min(leftMs, longestWaitMs) };
      // The deletion is conditional on the resourceVersion, because the time may just have been extended.
      const { uid = '', resourceVersion = '' } = stored.metadata;
      try {
        await clusterApi.delete(resource, stored.metadata, { uid, resourceVersion }, signal);
        events.record(stored, 'Normal', 'Deleting', `expired at ${expiresAt}`);
      } catch (error) {
        if (isApiError(error, 'Conflict', 'NotFound')) return undefined;
        if (!isApiError(error, 'Forbidden')) throw error;
        events.record(stored, 'Warning', 'NotDeleted', `expired at ${expiresAt}, but ${error.message}`);
        return { recheckMs: refusedRecheckMs };
      }
      return undefined;
    },
  });
}

function mayExpire(instance: Instance | undefined): instance is Instance {
  return (
    instance !== undefined &&
    !Number.isNaN(Date.parse(instance.spec.expiresAt ?? '')) &&
    !isDeleting(instance.metadata) &&
    !isKeptExpired(instance)
  );
}
