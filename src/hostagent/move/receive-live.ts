import type { Instance } from '../../api/generated/instance.ts';
import { HostError } from '../exec/host-error.ts';
import { rootSizeOf } from '../instance/disk/root-size.ts';
import type { InputValues, LiveMigrationSource } from '../instance/driver.ts';
import type { PickTools } from '../instance/instance-tools.ts';
import { buildSpec } from '../instance/plan-with-restarts.ts';
import type { InstanceParts } from '../instance/spec/resolve-instance.ts';
import { createReferenceLookup, type ReferenceLookupDeps } from '../instance/spec/create-reference-lookup.ts';
import type { FindFailoverBlocker } from '../instance/start/failover-check.ts';
import { fetchNamespace } from '../instance/start/start-obstacle.ts';

export type ReceiveLiveDeps = PickTools<'clock' | 'clusterApi' | 'disks' | 'driver' | 'inputSources'> &
  ReferenceLookupDeps & {
    readonly findHeirObstacle: FindFailoverBlocker;
  };

const volumeRecheckMs = 100;

interface Arriving {
  readonly stored: Instance;
  readonly hostName: string;
  readonly volume: string;
  readonly parts: InstanceParts;
  /** The path of a joined root volume. Without it, an empty volume is created for the disk. */
  readonly rootfs?: string | undefined;
}

/**
 * Receives a running VM and returns its `rootfs`. The VM is then frozen both here and on the source. The member
 * that the API names afterwards thaws its own copy in an ordinary reconcile.
 */
export async function receiveLive(
  deps: ReceiveLiveDeps,
  arriving: Arriving,
  source: LiveMigrationSource,
  signal: AbortSignal,
): Promise<string> {
  const { driver } = deps;
  if (driver.memory === undefined)
    throw new HostError('NotSupported', 'it does not support virtual machines');
  // Check that no linked cluster has taken over the namespace. A normal start checks that, but a live move skips the start.
  const home = await fetchNamespace(deps.clusterApi, arriving.stored.metadata.namespace ?? '', signal);
  const obstacle = await deps.findHeirObstacle(home);
  if (obstacle !== undefined) throw new HostError('Unavailable', obstacle);
  const rootfs = arriving.rootfs ?? (await makeVolume(deps, arriving, signal));
  const spec = buildSpec({ ...arriving, rootfs });
  await driver.apply({ action: 'define', spec }, signal);
  if (arriving.parts.inputs !== undefined)
    await driver.supply(spec.name, await requireSecretsAndConfigMaps(deps, arriving.stored), signal);
  const isDiskShared = arriving.rootfs !== undefined;
  await driver.memory.receive(spec.name, { ...source, isDiskShared }, signal).catch((cause: unknown) => {
    // Not retried: the source may be paused, and resumes only when it learns that the move has failed.
    throw new HostError('NotSupported', 'receiving the running VM', { cause });
  });
  return rootfs;
}

/** Throws if a missing Secret or ConfigMap would block the instance's start on this member. */
export async function requireSecretsAndConfigMaps(
  deps: ReceiveLiveDeps,
  stored: Instance,
): Promise<InputValues> {
  const { values, problem } = await deps.inputSources.resolve(
    stored,
    createReferenceLookup(deps, stored.metadata).getProfile,
  );
  if (problem === undefined) return values;
  // Only a Secret or ConfigMap that this member has not read yet is worth a retry.
  throw new HostError(problem.reason.endsWith('NotReady') ? 'Unavailable' : 'NotSupported', problem.message);
}

/** Deletes the VM of an earlier attempt. It is older than the source's state, and must never be thawed. */
export async function deleteVmOfEarlierAttempt(
  { driver }: ReceiveLiveDeps,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  if ((await driver.observe(name, signal))?.spec?.machine === undefined) return;
  await driver.apply({ action: 'kill', name }, signal);
  await driver.apply({ action: 'delete', name }, signal);
}

async function makeVolume(
  { clock, disks }: ReceiveLiveDeps,
  { parts, volume }: Arriving,
  signal: AbortSignal,
): Promise<string> {
  const pool = parts.pool.metadata.name;
  for (;;) {
    const rootfs = await disks.find(pool, volume, signal);
    if (rootfs !== undefined) return rootfs;
    disks.create(pool, volume, { kind: 'nothing' }, { sizeBytes: rootSizeOf(parts) });
    await clock.sleep(volumeRecheckMs, signal);
  }
}
