import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { formatKey, keyInNamespaceOf } from '../../api/resource.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { findDefaultFreezeLimitMs } from '../instance/backend/freeze-limit.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import { parseInstanceHostName } from '../shared/instance-names.ts';
import type { SnapshotRef } from '../storage/driver.ts';
import type { HeldVolumeDeps } from '../volume/is-volume-locked-by-move.ts';
import { listVolumeUsers } from '../volume/volume-users.ts';
import { describeSnapshotJob } from './source-disk.ts';

export interface FreezeDeps extends HeldVolumeDeps, Pick<AgentTools, 'clock'> {
  readonly disks: Pick<InstanceDisks, 'gate'>;
  readonly instances: Pick<InstanceDriver, 'list' | 'observe' | 'whileQuiesced'>;
  readonly profiles: Pick<Informer<Profile>, 'get'>;
}

/** One snapshot of a group. */
export interface SnapshotGroupEntry {
  readonly stored: Snapshot;
  readonly place: SnapshotRef;
  readonly pool: string;
  /** The name by which `InstanceStartLock` blocks starts on the disk. For a root disk, that is the instance's name on this host. */
  readonly disk: string;
  /** Set for the root disk of an instance whose backup commands have to run. */
  readonly withCommands?: Instance | undefined;
}

/**
 * Freezes the instances that use these disks, and blocks the start of others, for a limited time. The work gets each disk's
 * users. Returns false if one of them ran before the work had ended.
 */
export async function freezeWriters(
  deps: FreezeDeps,
  parts: readonly SnapshotGroupEntry[],
  work: (users: ReadonlyMap<SnapshotGroupEntry, readonly string[]>) => Promise<void>,
  signal: AbortSignal,
): Promise<boolean> {
  const { clock, disks, instances } = deps;
  using stack = new DisposableStack();
  const closures = parts.map(({ disk, stored }) =>
    stack.use(disks.gate.close(disk, describeSnapshotJob(stored))),
  );
  await raceWithAbort(Promise.all(closures.map(({ settled }) => settled)), signal);
  const users = new Map<SnapshotGroupEntry, readonly string[]>();
  for (const part of parts) users.set(part, await listUsers(deps, part, signal));
  const sumDefaultsMs = (own: readonly SnapshotGroupEntry[]): number =>
    own.reduce((sum, { stored }) => sum + findDefaultFreezeLimitMs(findOwner(deps, stored)), 0);
  const limitsMs = new Map<string, number>();
  for (const user of [...users.values()].flat())
    limitsMs.set(
      user,
      readLimitMs(deps, user) ?? sumDefaultsMs(parts.filter((part) => users.get(part)?.includes(user))),
    );
  const closedMs = limitsMs.size === 0 ? sumDefaultsMs(parts) : Math.max(...limitsMs.values());
  for (const closure of closures) stack.defer(clock.after(closedMs, () => closure.open()));
  const late: string[] = [];
  await [...limitsMs].reduce<() => Promise<void>>(
    (inner, [user, maxMs]) =>
      async () => {
        if (!(await instances.whileQuiesced(user, maxMs, inner))) late.push(user);
      },
    () => work(users),
  )();
  return late.length === 0 && !closures.some((closure) => closure.wasPassed());
}

export async function isUsedByRunningInstance(
  deps: FreezeDeps,
  part: SnapshotGroupEntry,
  signal: AbortSignal,
): Promise<boolean> {
  const [user] = await listUsers(deps, part, signal);
  return user !== undefined && (await deps.instances.observe(user, signal))?.state === 'Running';
}

export function findOwner(
  { placed, volumes }: HeldVolumeDeps,
  snapshot: Snapshot,
): Instance | StorageVolume | undefined {
  const { kind, name } = snapshot.spec.of;
  return (kind === 'Instance' ? placed : volumes).get(keyInNamespaceOf(snapshot, name));
}

async function listUsers(
  { instances }: FreezeDeps,
  { stored, disk }: SnapshotGroupEntry,
  signal: AbortSignal,
): Promise<readonly string[]> {
  return stored.spec.of.kind === 'Instance' ? [disk] : listVolumeUsers(instances, disk, signal);
}

function readLimitMs({ placed, profiles }: FreezeDeps, hostName: string): number | undefined {
  const name = parseInstanceHostName(hostName);
  const instance = name && placed.get(formatKey(name));
  const expanded =
    instance &&
    expandWithExistingProfiles(instance, (profile) => profiles.get(keyInNamespaceOf(instance, profile)));
  const seconds = expanded?.snapshots?.freezeSeconds;
  return seconds === undefined ? undefined : seconds * 1_000;
}
