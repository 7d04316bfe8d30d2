import { keyInNamespaceOf } from '../../api/resource.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { HostError } from '../exec/host-error.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { HeldVolumeDeps } from '../volume/is-volume-locked-by-move.ts';
import type { SnapshotGroupEntry } from './freeze-writers.ts';
import { describeSnapshotJob } from './source-disk.ts';

interface MemoryDeps extends HeldVolumeDeps {
  readonly disks: Pick<InstanceDisks, 'gate'>;
  readonly instances: Pick<InstanceDriver, 'memory'>;
}

/** Saves a VM's memory beside its disk for the duration of the copy. Fails unless the VM stays paused until the end. */
export async function copyWithMemory(
  { disks, instances, placed }: MemoryDeps,
  { stored, disk }: SnapshotGroupEntry,
  copy: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { of } = stored.spec;
  const owner = placed.get(keyInNamespaceOf(stored, of.name));
  const isMachine = of.kind === 'Instance' && (owner === undefined || owner.spec.type === 'virtual-machine');
  if (instances.memory === undefined || !isMachine) throw refuseStateful();
  using closure = disks.gate.close(disk, describeSnapshotJob(stored));
  await raceWithAbort(closure.settled, signal);
  await instances.memory.withSaved(disk, copy, new AbortController().signal);
}

export function refuseStateful(): HostError {
  return new HostError('NotSupported', 'only a snapshot of a virtual machine can be stateful');
}
