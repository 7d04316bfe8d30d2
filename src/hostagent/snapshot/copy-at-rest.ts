import type { Snapshot } from '../../api/generated/snapshot.ts';
import { keyBeside } from '../../api/resource.ts';
import { orAborted } from '../../base/or-aborted.ts';
import type { AgentTools } from '../agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import { findStillLimitMs } from '../instance/backend/still-limit.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { HeldVolumeDeps } from '../volume/is-volume-held.ts';
import { listVolumeUsers } from '../volume/volume-users.ts';

interface CopyAtRestDeps extends Pick<AgentTools, 'clock' | 'events'>, HeldVolumeDeps {
  readonly disks: Pick<InstanceDisks, 'gate'>;
  readonly instances: Pick<InstanceDriver, 'list' | 'memory' | 'observe' | 'whileStill'>;
}

interface Taking {
  readonly stored: Snapshot;
  /** The name by which `StartGate` blocks starts on the disk. Undefined if the snapshot's content comes from elsewhere. */
  readonly disk: string | undefined;
  readonly doing: string;
}

type Copy = () => Promise<void>;

/**
 * Pauses the disk's writers during the copy, so that it is consistent. The pause is limited, to keep the
 * instances available.
 */
export async function copyAtRest(
  deps: CopyAtRestDeps,
  { stored, disk, doing }: Taking,
  copy: Copy,
  signal: AbortSignal,
): Promise<void> {
  const { clock, disks, events, instances, placed, volumes } = deps;
  const { from, of, stateful } = stored.spec;
  const isStateful = stateful === true && from === undefined;
  if (disk === undefined) return isStateful ? copyWithMemory(deps, stored, undefined, copy) : copy();
  using closure = disks.gate.close(disk, doing);
  await orAborted(closure.settled, signal);
  if (isStateful) {
    await copyWithMemory(deps, stored, disk, copy);
    return;
  }
  const isOfInstance = of.kind === 'Instance';
  const stillMs = findStillLimitMs((isOfInstance ? placed : volumes).get(keyBeside(stored, of.name)));
  const users = isOfInstance ? [disk] : await listVolumeUsers(instances, disk, signal);
  const late: string[] = [];
  const copyAll = users.reduce<Copy>(
    (work, user) => async () => {
      if (!(await instances.whileStill(user, stillMs, work))) late.push(user);
    },
    copy,
  );
  await copyAll().finally(clock.after(stillMs, () => closure.open()));
  if (late.length === 0 && !closure.wasPassed()) return;
  const held = late.length === 0 ? 'blocked from starting' : 'frozen';
  const message = `the writers of ${of.name} were ${held} for ${stillMs / 1_000} s, which was too short for the copy: it may contain part of later writes`;
  events.record(stored, 'Warning', 'NotOneMoment', message);
}

function copyWithMemory(
  { instances, placed }: CopyAtRestDeps,
  stored: Snapshot,
  hostName: string | undefined,
  copy: Copy,
): Promise<void> {
  const { of } = stored.spec;
  const owner = placed.get(keyBeside(stored, of.name));
  const isMachine = of.kind === 'Instance' && (owner === undefined || owner.spec.type === 'virtual-machine');
  if (instances.memory === undefined || hostName === undefined || !isMachine)
    throw new HostError('NotSupported', 'only a snapshot of a virtual machine can be stateful');
  return instances.memory.withSaved(hostName, copy, new AbortController().signal);
}
