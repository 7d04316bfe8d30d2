import type { Instance } from '../../api/generated/instance.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import { keyBeside } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import { orAborted } from '../../base/or-aborted.ts';
import type { AgentTools } from '../agent-tools.ts';
import { findStillLimitMs } from '../instance/backend/still-limit.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { SnapshotRef } from '../storage/driver.ts';
import type { HeldVolumeDeps } from '../volume/is-volume-held.ts';
import { listVolumeUsers } from '../volume/volume-users.ts';
import type { BackupCommands } from './backup-commands.ts';
import { describeTaking } from './source-disk.ts';

export interface TakeTogetherDeps extends Pick<AgentTools, 'clock' | 'events'>, HeldVolumeDeps {
  readonly disks: Pick<InstanceDisks, 'gate'>;
  readonly instances: Pick<InstanceDriver, 'list' | 'observe' | 'whileStill'>;
  readonly commands: Pick<BackupCommands, 'hasAny' | 'runAfter' | 'runBefore'>;
}

/** One snapshot of a group. */
export interface GroupPart {
  readonly stored: Snapshot;
  readonly place: SnapshotRef;
  readonly pool: string;
  /** The name by which `StartGate` blocks starts on the disk. For a root disk, that is the instance's name on this host. */
  readonly disk: string;
  /** Set for the root disk of an instance that has backup commands. */
  readonly withCommands: Instance | undefined;
}

interface Work {
  readonly take: (part: GroupPart) => Promise<void>;
  readonly fail: (part: GroupPart, message: string) => void;
}

const copiesAtOnce = 4;

/** Runs the "before" commands, takes the snapshots while all their writers are frozen, and runs the "after" commands. */
export async function takeTogether(
  deps: TakeTogetherDeps,
  parts: readonly GroupPart[],
  work: Work,
  signal: AbortSignal,
): Promise<void> {
  const { commands } = deps;
  const failures = new Map<string, string>();
  try {
    await Promise.all(
      parts.map(async ({ disk, withCommands }) => {
        const failure =
          withCommands && (await commands.runBefore(disk, withCommands, signal).catch(describeError));
        if (failure !== undefined) failures.set(disk, failure);
      }),
    );
    signal.throwIfAborted();
    await takeAtRest(deps, parts, { ...work, failures }, signal);
  } finally {
    await Promise.all(
      parts
        .filter((part) => part.withCommands !== undefined)
        .map(({ disk }) => commands.runAfter(disk, signal)),
    );
  }
}

async function takeAtRest(
  { clock, disks, events, instances, placed, volumes }: TakeTogetherDeps,
  parts: readonly GroupPart[],
  { take, fail, failures }: Work & { readonly failures: ReadonlyMap<string, string> },
  signal: AbortSignal,
): Promise<void> {
  using stack = new DisposableStack();
  const closed = parts.map((part) => ({
    part,
    closure: stack.use(disks.gate.close(part.disk, describeTaking(part.stored))),
  }));
  await orAborted(Promise.all(closed.map(({ closure }) => closure.settled)), signal);
  const copies = [];
  for (const { part, closure } of closed) {
    const { of } = part.stored.spec;
    const source = (of.kind === 'Instance' ? placed : volumes).get(keyBeside(part.stored, of.name));
    const users = of.kind === 'Instance' ? [part.disk] : await listVolumeUsers(instances, part.disk, signal);
    // If an instance's "before" command has failed, its volumes may be inconsistent too, so their snapshots also fail.
    const [failure] = users.flatMap((user) => failures.get(user) ?? []);
    if (failure === undefined)
      copies.push({ part, closure, source, users, stillMs: findStillLimitMs(source) });
    else fail(part, failure);
  }
  // A writer may stay frozen for the sum of its disks' limits, as if they were copied separately.
  const limitsMs = new Map<string, number>();
  for (const { users, stillMs } of copies)
    for (const user of users) limitsMs.set(user, (limitsMs.get(user) ?? 0) + stillMs);
  for (const { closure, stillMs, users } of copies) {
    const closedMs = Math.max(stillMs, ...users.map((user) => limitsMs.get(user) ?? 0));
    stack.defer(clock.after(closedMs, () => closure.open()));
  }
  const queue = new FairQueue({ workers: copiesAtOnce });
  const taking = copies.map(({ part }) => async () => {
    using _worker = await queue.take('', new AbortController().signal);
    await take(part).catch((error: unknown) => fail(part, describeError(error)));
  });
  const late = new Set<string>();
  await [...limitsMs].reduce<() => Promise<void>>(
    (inner, [user, maxMs]) =>
      async () => {
        if (!(await instances.whileStill(user, maxMs, inner))) late.add(user);
      },
    () => Promise.all(taking.map((copy) => copy())).then(() => undefined),
  )();
  for (const { part, closure, source, users } of copies) {
    if (!closure.wasPassed() && !users.some((user) => late.has(user))) continue;
    const message = `snapshot ${part.stored.metadata.name} took longer than its writers can be frozen, so it may contain part of later writes; use a pool with native snapshots`;
    // The Event is recorded on the source, because a backup deletes its snapshots.
    events.record(source ?? part.stored, 'Warning', 'NotOneMoment', message);
  }
}
