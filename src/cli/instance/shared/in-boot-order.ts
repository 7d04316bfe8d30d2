import { setTimeout as sleep } from 'node:timers/promises';
import { bootSettings } from '../../../api/defaults.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { profiles } from '../../../api/generated/resources.ts';
import type { GetBootSettings } from '../../../api/instance/boot-sequence.ts';
import { expandWithExistingProfiles } from '../../../api/instance/expand-instance.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import type { WaitFlags } from '../../program/flags.ts';
import { listIfAllowed } from './require-existing.ts';
import { withDependencyBootPriority, indexDependencies } from '../../../api/instance/dependencies.ts';

type Act = (instance: Instance) => Promise<void>;

export interface BootRun {
  readonly direction: 'start' | 'stop';
  readonly act: Act;
  readonly bootOf: GetBootSettings;
  readonly pause: (seconds: number, after: Instance) => Promise<void>;
}

/** Like `runByPriority`. With `--no-wait`, all instances are handled at once. */
export async function inBootOrder(
  connection: Pick<ClusterConnection, 'clusterApi' | 'namespace' | 'signal'>,
  found: readonly Instance[],
  { direction, wait }: Pick<BootRun, 'direction'> & WaitFlags,
  act: Act,
): Promise<void> {
  const isOrdered = wait !== false && found.length > 1;
  const known = isOrdered ? await listIfAllowed(connection, profiles, connection.namespace) : [];
  const getProfile = (name: string) => known?.find(({ metadata }) => metadata.name === name);
  await runByPriority(found, {
    direction,
    act,
    bootOf: isOrdered
      ? withDependencyBootPriority(
          (instance) => bootSettings(expandWithExistingProfiles(instance, getProfile).boot),
          indexDependencies(found),
        )
      : () => bootSettings({}),
    async pause(seconds, { metadata }) {
      console.error(`waiting ${seconds} s, the boot delay of ${metadata.name}`);
      await sleep(seconds * 1_000, undefined, { signal: connection.signal });
    },
  });
}

/**
 * Starts the highest boot priority first and waits its longest delay, or stops the lowest first. Equal priorities go together.
 * A failure does not hold up the others; the first one is thrown at the end.
 */
export async function runByPriority(
  found: readonly Instance[],
  { direction, act, bootOf, pause }: BootRun,
): Promise<void> {
  const batches = [...Map.groupBy(found, (instance) => bootOf(instance).priority)]
    .toSorted(([a], [b]) => (direction === 'start' ? b - a : a - b))
    .map(([, batch]) => batch);
  const results: PromiseSettledResult<void>[] = [];
  for (const batch of batches) {
    const own = await Promise.allSettled(batch.map(act));
    results.push(...own);
    const [slowest] = batch
      .filter((_instance, index) => own[index]?.status === 'fulfilled')
      .toSorted((a, b) => bootOf(b).delaySeconds - bootOf(a).delaySeconds);
    if (direction === 'stop' || batch === batches.at(-1) || slowest === undefined) continue;
    if (bootOf(slowest).delaySeconds > 0) await pause(bootOf(slowest).delaySeconds, slowest);
  }
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
