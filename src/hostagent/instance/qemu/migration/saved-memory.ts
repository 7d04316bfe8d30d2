import { streamStallMs } from '../../../../api/storage/disk-work.ts';
import { createDeadline, renewDeadlinePerChunk } from '../../../../base/deadline.ts';
import { HostError } from '../../../exec/host-error.ts';
import { inJail } from '../../../exec/jail.ts';
import { withUndoOnFailure } from '../../../exec/undo-stack.ts';
import { runWithStreamedInput, streamCommandOutput } from '../../../exec/stream-command.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { findLocalIncompatibility } from '../choose-platform.ts';
import { findJailDirectory } from '../find-jail.ts';
import { launchMachine } from '../launch-machine.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { digestHardware, parseLayout, readLayout, type VmHardwareLayout } from './layout.ts';
import { awaitMigration, beginReceiving, beginSending, streamMemory } from './migration.ts';

// Saved memory is two files beside the disk, so that it is part of snapshots and moves. It matches that disk
// only until the guest runs again, so "memory.json" is written last, and removed before the guest resumes.

const maxLayoutBytes = 65_536;

/** The VM must be paused, and stays paused. */
export async function saveMemory(
  tools: MachineTools,
  run: Required<MachineState>,
  parent: AbortSignal,
): Promise<void> {
  const { spec } = run.start;
  const saved = await readSaved(tools, spec, parent);
  if (saved?.uid === spec.uid && saved.hardware === digestHardware(spec)) return;
  await discardSavedMemory(tools, spec, parent);
  await reactivateSourceQemu(tools, spec, parent);
  await withUndoOnFailure(async (revert) => {
    // A partial file would keep the pool full for all of its volumes.
    revert.add(() => discardSavedMemory(tools, spec, parent));
    await writeMemory(tools, run, parent);
  });
}

/**
 * Reactivates a QEMU that has sent its memory. Until it runs again, it has released its disk and cannot send. It
 * ends up paused.
 */
export async function reactivateSourceQemu(
  tools: MachineTools,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<void> {
  const { monitor } = tools;
  if ((await monitor.read('query-status', signal))['status'] !== 'postmigrate') return;
  await discardSavedMemory(tools, spec, signal);
  await monitor.ask('cont', {}, signal);
  await monitor.ask('stop', {}, signal);
}

async function writeMemory(
  tools: MachineTools,
  run: Required<MachineState>,
  parent: AbortSignal,
): Promise<void> {
  const { spec } = run.start;
  using deadline = createDeadline(tools.clock, streamStallMs, 'saving the memory', parent);
  const { signal } = deadline;
  const jail = await findJailDirectory(tools, spec, signal);
  const layout = JSON.stringify(await readLayout(tools, run, signal));
  const stream = await beginSending(tools, false, signal);
  try {
    const write = {
      ...inJail(jail, ['dd', 'of=memory', 'bs=1M', 'conv=fsync', 'status=none']),
      doing: 'saving the memory',
    };
    await runWithStreamedInput(
      tools.sessions,
      write,
      () => renewDeadlinePerChunk<Buffer>(deadline, stream),
      signal,
    );
  } finally {
    stream.destroy();
  }
  await awaitMigration(tools, signal);
  await tools.commands.run(
    inJail(jail, ['sh', '-c', 'printf %s "$1" >memory.json && sync memory.json .', 'note', layout]),
    signal,
  );
}

export async function discardSavedMemory(
  tools: MachineTools,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<void> {
  const script = '[ ! -e memory ] && [ ! -e memory.json ] || { rm -f memory.json memory && sync .; }';
  await tools.commands.run(
    inJail(await findJailDirectory(tools, spec, signal), ['sh', '-c', script]),
    signal,
  );
}

/**
 * Launches a paused QEMU with the saved memory. Returns undefined if none has this instance's UID, so a copy boots instead.
 */
export async function loadMemory(
  tools: MachineTools,
  spec: RuntimeSpec,
  parent: AbortSignal,
): Promise<Required<MachineState> | undefined> {
  const layout = await readSaved(tools, spec, parent);
  if (layout?.uid !== spec.uid) return undefined;
  const incompatibility = await findLocalIncompatibility(tools, layout, spec, parent);
  if (incompatibility !== undefined) throw new HostError('NotSupported', incompatibility);
  using deadline = createDeadline(tools.clock, streamStallMs, 'loading the memory', parent);
  const { signal } = deadline;
  const state = { spec, slots: layout.slots };
  const start = await launchMachine(tools, state, signal, layout);
  const read = {
    ...inJail(await findJailDirectory(tools, spec, signal), ['cat', 'memory']),
    doing: 'loading the memory',
  };
  await streamMemory(
    renewDeadlinePerChunk(deadline, streamCommandOutput(tools.sessions, read, signal)),
    await beginReceiving(tools, signal),
  );
  await awaitMigration(tools, signal);
  return { ...state, start };
}

async function readSaved(
  tools: MachineTools,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<VmHardwareLayout | undefined> {
  const script = `[ ! -f memory.json ] || head -c ${maxLayoutBytes} memory.json`;
  return parseLayout(
    await tools.commands.run(
      inJail(await findJailDirectory(tools, spec, signal), ['sh', '-c', script]),
      signal,
    ),
  );
}
