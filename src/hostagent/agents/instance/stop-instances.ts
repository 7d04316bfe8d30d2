import { bootSettings } from '../../../api/defaults.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Profile } from '../../../api/generated/profile.ts';
import { expandInstance } from '../../../api/instance/expand-instance.ts';
import { defaultNamespace } from '../../../api/names.ts';
import { keyOf, keyInNamespaceOf } from '../../../api/resource.ts';
import type { Clock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import type { Logger } from '../../../base/logger.ts';
import { mayBePausedByMove } from '../../move/paused-by-move.ts';
import type { InstanceDriver } from '../../instance/driver.ts';
import type { InstanceRecords } from '../../storage/instance-records.ts';
import { instanceHostName, parseInstanceHostName, volumeName } from '../../shared/instance-names.ts';
import { planInstanceStop } from '../../instance/plan.ts';
import { withDependencyBootPriority, indexDependencies } from '../../../api/instance/dependencies.ts';
import { confineError } from '../../../base/confine-error.ts';

/** How an instance is stopped when its host shuts down. */
export interface StopOrder {
  readonly priority: number;
  readonly graceMs: number;
}

export interface StopInstancesDeps {
  readonly driver: Pick<InstanceDriver, 'apply' | 'list' | 'observe'>;
  readonly records: Pick<InstanceRecords, 'get'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export const defaultStopOrder: StopOrder = { priority: 0, graceMs: 30_000 };
// The overall limit, regardless of grace periods, so that an instance's owner cannot block the host's shutdown.
const maxMs = 10 * 60_000;
// How long an instance may take to exit after it was killed.
const killedMs = 20_000;
const recheckMs = 200;

/** Returns each instance's stop order, keyed by its name on this host. */
export function listStopOrders(
  instances: readonly Instance[],
  profiles: readonly Profile[],
): ReadonlyMap<string, StopOrder> {
  const byKey = new Map(profiles.map((profile) => [keyOf(profile), profile]));
  const bootOf = withDependencyBootPriority((instance) => {
    const expansion = expandInstance(instance, (name) => byKey.get(keyInNamespaceOf(instance, name)));
    return bootSettings(expansion.kind === 'expanded' ? expansion.instance.boot : (instance.spec.boot ?? {}));
  }, indexDependencies(instances));
  return new Map(
    instances.map((instance) => {
      const { name, namespace = defaultNamespace } = instance.metadata;
      const { priority, stopSeconds } = confineError(instance, () => bootOf(instance)) ?? bootSettings({});
      return [instanceHostName(namespace, name), { priority, graceMs: stopSeconds * 1_000 }];
    }),
  );
}

/**
 * Stops every instance on this host, including those that the cluster does not know. Instances stop in reverse
 * boot order, and those with the same priority stop together. Returns whether all of them stopped.
 */
export async function stopInstances(
  deps: StopInstancesDeps,
  orders: ReadonlyMap<string, StopOrder>,
  signal: AbortSignal,
): Promise<boolean> {
  const known = (await deps.driver.list(signal)).map((name) => ({
    name,
    ...(orders.get(name) ?? defaultStopOrder),
  }));
  // Namespaces stop in parallel. Otherwise one tenant could use up the time, and other tenants' instances would be killed.
  const namespaces = Map.groupBy(known, ({ name }) => parseInstanceHostName(name)?.namespace);
  const results = await Promise.all([...namespaces.values()].map((own) => stopInOrder(deps, own, signal)));
  return results.every(Boolean);
}

async function stopInOrder(
  deps: StopInstancesDeps,
  known: readonly (StopOrder & { readonly name: string })[],
  signal: AbortSignal,
): Promise<boolean> {
  const { clock, logger } = deps;
  let areAllStopped = true;
  const untilMs = clock.monotonicMs() + maxMs;
  const priorities = [...new Set(known.map(({ priority }) => priority))].toSorted((a, b) => a - b);
  for (const next of priorities) {
    const batch = known.filter(({ priority }) => priority === next);
    await Promise.all(
      batch.map(async ({ name, graceMs }) => {
        const leftMs = Math.max(0, untilMs - clock.monotonicMs());
        try {
          await stopOne(deps, name, Math.min(await findGraceMs(deps, name, graceMs, signal), leftMs), signal);
          logger.info({ instance: name, priority: next }, 'stopped an instance');
        } catch (error) {
          areAllStopped = false;
          logger.error({ instance: name, reason: describeError(error) }, 'an instance could not be stopped');
        }
      }),
    );
  }
  return areAllStopped;
}

async function findGraceMs(
  { driver, records }: StopInstancesDeps,
  name: string,
  shutdownMs: number,
  signal: AbortSignal,
): Promise<number> {
  const observed = await driver.observe(name, signal);
  if (observed?.spec?.machine === undefined) return shutdownMs;
  if (mayBePausedByMove(observed, await records.get(volumeName(name, observed.uid)))) return 0;
  // A VM that is killed while saving its memory would have neither its memory nor a clean disk.
  return observed.spec.keepsMemory === true ? maxMs : shutdownMs;
}

async function stopOne(
  { clock, driver }: StopInstancesDeps,
  name: string,
  graceMs: number,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = clock.monotonicMs() + graceMs + killedMs;
  for (;;) {
    const { steps, wait } = planInstanceStop(await driver.observe(name, signal), graceMs, clock.now());
    for (const step of steps) await driver.apply(step, signal);
    if (wait === undefined) return;
    if (clock.monotonicMs() > untilMs)
      throw new Error(`it is still running ${killedMs / 1_000} s after its timeout`);
    await clock.sleep(Math.min(wait.ms, recheckMs), signal);
  }
}
