import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { DeviceSpec } from '../../device/driver.ts';
import { HostError, hostErrorFrom } from '../../exec/host-error.ts';
import { isAlive } from '../../exec/process-identity.ts';
import type {
  InputValues,
  InstanceObservation,
  RuntimeSpec,
  InstanceStep,
  LiveMigrationSource,
  LiveMigrationTarget,
} from '../driver.ts';
import { applyCgroupSettings } from '../../cgroup/cgroup-files.ts';
import { SecretFilesTmpfs } from '../backend/secret-files-tmpfs.ts';
import { findLiveApplicableSpec } from '../backend/machine-changes.ts';
import { refuseConflictingDefinition } from '../backend/refuse-conflicting-definition.ts';
import { diskFreezeLimitMs } from '../backend/freeze-limit.ts';
import { growMachine, readSize, throttleDisk } from './change-machine.ts';
import { FirmwareHangDetector } from './firmware-watch.ts';
import { GuestAgent } from './guest/guest-agent.ts';
import { killVm, launchMachine } from './launch-machine.ts';
import { buildVmCgroupSettings, removeMachineCgroup } from './machine-cgroup.ts';
import { assignSlots, nicsOf } from './machine-shape.ts';
import {
  readMachineState,
  writeMachineState,
  type MachineStart,
  type MachineState,
} from './machine-state.ts';
import type { MachineTools, QemuDriverDeps } from './machine-tools.ts';
import { QmpMonitor } from './monitor.ts';
import { VmPauseController } from './pauses.ts';
import { connectTap, plugNic, toggleLink, unplugNic } from './devices/plug-nic.ts';
import { connectQemuAgent, QemuAgent } from './guest/qemu-agent.ts';
import { receiveMachine } from './migration/receive-machine.ts';
import {
  discardSavedMemory,
  loadMemory,
  saveMemory,
  reactivateSourceQemu,
} from './migration/saved-memory.ts';
import { OutgoingMigration } from './migration/departure.ts';
import { abortSending } from './migration/mirror.ts';
import { hasStagedState, removeStagedState, commitStagedState } from './migration/staged-state.ts';
import { withUndoOnFailure } from '../../exec/undo-stack.ts';
import { GuestFiles } from './guest/guest-files.ts';
import { GuestMounts } from './guest/guest-mounts.ts';
import {
  isHostDevice,
  plugHostDevicesAtStart,
  plugHostDevice,
  unplugHostDevice,
} from './devices/member-devices.ts';
import { refuseHostBoundDevices } from '../backend/memory-ties.ts';

/** Manages the life cycle of one VM on this host. Each change is recorded last, so that an interrupted one is repeated. */
export class Machine {
  readonly agent: GuestAgent;
  readonly departure: OutgoingMigration;
  readonly inputs: SecretFilesTmpfs;
  readonly pauses: VmPauseController;
  readonly tools: MachineTools;
  readonly #name: string;
  readonly #files: GuestFiles;
  readonly #firmware: FirmwareHangDetector;
  readonly #mounts: GuestMounts;
  #qemuAgent: QemuAgent | undefined;
  #state: MachineState | undefined;
  /** A stateful stop in progress. It is recorded only when it is done, so after a restart of musterd it is requested again. */
  #saving: { readonly atMs: number; readonly ended: Promise<void> } | undefined;
  #savingFailure: Error | undefined;
  /** The value of `VmPauseController.stillMs` when the shutdown was requested. */
  #stillAtStopMs = 0;
  #isMemoryInUse = false;
  #changed = Promise.resolve();

  constructor(deps: QemuDriverDeps, name: string) {
    const home = join(deps.directory, name);
    this.#name = name;
    this.tools = { ...deps, home, monitor: new QmpMonitor(deps, home) };
    this.agent = new GuestAgent(deps.clock, home);
    this.departure = new OutgoingMigration(this.tools);
    this.inputs = new SecretFilesTmpfs(home);
    this.#files = new GuestFiles(deps.clock, this.agent);
    this.#firmware = new FirmwareHangDetector(deps.clock, this.tools.monitor);
    this.#mounts = new GuestMounts(deps.clock, this.agent, this.#files, () => this.#state?.start?.spec);
    this.agent.onUp = () => {
      this.#files.repeat();
      // The stop is requested again, because a booting guest misses the power button.
      const isToStop = this.#state?.start?.stopRequestedAtMs !== undefined;
      void (isToStop ? this.agent.powerOff() : this.#mounts.mountAll());
    };
    this.pauses = new VmPauseController(deps.clock, this.tools.monitor, {
      isUp: async () => (await this.findRun()) !== undefined,
      hasLeft: () => this.departure.isComplete(),
      beforeRun: (signal) => this.#beforeRun(signal),
    });
  }

  get qemuAgent(): QemuAgent {
    return (this.#qemuAgent ??= new QemuAgent(this.tools.clock, (signal) =>
      connectQemuAgent(this.tools, signal),
    ));
  }

  async load(): Promise<MachineState | undefined> {
    const read = this.#state ?? (await readMachineState(this.tools.home));
    return (this.#state ??= read);
  }

  /** Returns undefined if the VM is not running. */
  async findRun(): Promise<Required<MachineState> | undefined> {
    const state = await this.load();
    return state?.start !== undefined && (await isAlive(state.start.process))
      ? { ...state, start: state.start }
      : undefined;
  }

  async observe(signal: AbortSignal): Promise<InstanceObservation> {
    const name = this.#name;
    const state = await this.load();
    if (state === undefined) {
      const runs = (await this.pauses.readStatus(signal)) !== undefined;
      return { name, uid: '', epoch: 0, isFrozen: false, state: runs ? 'Running' : 'Stopped' };
    }
    const { spec, start } = state;
    const stopped = {
      name,
      uid: spec.uid,
      epoch: spec.epoch,
      spec,
      isFrozen: false,
      state: 'Stopped',
    } as const;
    if (start === undefined) return stopped;
    const { atMs, process, unconnected = [] } = start;
    // The grace period does not elapse while the VM is paused for a copy.
    const stopRequestedAtMs =
      start.stopRequestedAtMs === undefined
        ? this.#saving?.atMs
        : start.stopRequestedAtMs + this.pauses.stillMs - this.#stillAtStopMs;
    // Hide only unchanged NICs that await their network. One that changed during the move stays, so that it gets unplugged.
    const awaitsPlug = (device: DeviceSpec): boolean =>
      unconnected.includes(device.id) && spec.devices.some((wanted) => isDeepStrictEqual(wanted, device));
    const runsWith = { ...start.spec, devices: start.spec.devices.filter((device) => !awaitsPlug(device)) };
    const started = {
      ...stopped,
      startedAtMs: atMs,
      runsWith,
      ...(stopRequestedAtMs === undefined ? {} : { stopRequestedAtMs }),
    };
    if (!(await isAlive(process)))
      return this.#saving === undefined ? started : { ...started, state: 'Changing' };
    const pause = await this.pauses.observe(signal);
    return {
      ...started,
      state: 'Running',
      pid: process.pid,
      ...this.#files.observe(),
      ...pause,
      ...(await this.#firmware.observe(start, pause.isFrozen, signal)),
    };
  }

  /** See `InstanceDriver`. */
  async supply(given: InputValues | undefined, signal: AbortSignal): Promise<void> {
    const { commands } = this.tools;
    if (given === undefined) await this.inputs.remove(commands, signal);
    const values = given && (await this.inputs.write(commands, given, signal));
    const run = await this.findRun();
    if (values === undefined || run === undefined) this.#files.clear();
    else this.#files.update(run.start.spec.fileDirectories ?? [], values.directories);
  }

  apply(step: InstanceStep, signal: AbortSignal): Promise<void> {
    switch (step.action) {
      case 'define':
        return this.#define(step.spec, signal);
      case 'start':
        return this.#start(signal);
      case 'update':
        return this.#change(() => this.#update(signal));
      case 'plug':
        return this.#change(() => this.#plug(step.device, signal));
      case 'unplug':
        return this.#change(() => this.#unplug(step.device, signal));
      case 'freeze':
      case 'thaw':
        return this.#setFrozen(step.action === 'freeze', signal);
      case 'requestStop':
        return this.#requestStop(signal);
      case 'kill':
        return killVm(this.tools, signal).then(() => this.#saving?.ended);
      case 'delete':
        return this.#delete(signal);
    }
  }

  /** See `VmMemoryOperations`. */
  async withMemorySaved(work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    if (this.#isMemoryInUse) throw new HostError('Busy', 'saving its memory: that is already in progress');
    if (hasStagedState(this.tools))
      throw new HostError('Busy', 'saving its memory: its live move has not finished');
    this.#isMemoryInUse = true;
    this.departure.forget();
    using _ = { [Symbol.dispose]: () => (this.#isMemoryInUse = false) };
    await this.#changed;
    const run = await this.#requireRun('saving its memory');
    refuseHostBoundDevices(run.start.spec, 'saving its memory');
    const isInTime = await this.pauses.whileQuiesced(diskFreezeLimitMs, async () => {
      await saveMemory(this.tools, run, signal);
      await work();
    });
    if (!isInTime)
      throw new HostError(
        'Unavailable',
        'copying it with its memory: that took too long, and the VM was resumed',
      );
  }

  send(target: LiveMigrationTarget, signal: AbortSignal): AsyncGenerator<Buffer> {
    return this.departure.send(() => this.#requireRun('sending it'), target, signal);
  }

  /** See `VmMemoryOperations`. */
  async endSent(run: string, signal: AbortSignal): Promise<boolean> {
    await this.pauses.withoutChange(() => this.departure.endSent(run, signal));
    return this.departure.hasEnded(run);
  }

  /** See `VmMemoryOperations`. */
  async settle(signal: AbortSignal): Promise<void> {
    const state = await this.load();
    if (state !== undefined) await commitStagedState(this.tools, state, signal);
  }

  async receive(source: LiveMigrationSource, signal: AbortSignal): Promise<void> {
    const { spec } = await this.#beginStart(signal);
    await removeStagedState(this.tools);
    await this.#save(await receiveMachine(this.tools, spec, source, signal));
  }

  async #requireRun(doing: string): Promise<Required<MachineState>> {
    const run = await this.findRun();
    if (run === undefined) throw new HostError('Busy', `${doing}: the VM is not running`);
    return run;
  }

  async #beforeRun(signal: AbortSignal): Promise<void> {
    this.departure.forget();
    const { isTwin, spec, unconnected = [] } = (await this.#requireRun('resuming it')).start;
    if (isTwin === true) throw new HostError('Busy', 'resuming it: the other cluster has not released it');
    // A VM that has just arrived by a live move has nothing to clean up, and should resume without delay.
    if (unconnected.length > 0 && (await this.pauses.readStatus(signal)) === 'paused') return;
    await this.departure.cancel();
    await discardSavedMemory(this.tools, spec, signal);
  }

  async #define(spec: RuntimeSpec, signal: AbortSignal): Promise<void> {
    const state = await this.load();
    if (state !== undefined) refuseConflictingDefinition(state.spec, spec);
    // A running QEMU whose state file is lost is killed, because it would otherwise keep running untracked.
    else if ((await this.observe(signal)).state === 'Running') await killVm(this.tools, signal);
    if (!isDeepStrictEqual(state?.spec, spec)) await this.#save({ slots: [], ...state, spec });
  }

  async #start(signal: AbortSignal): Promise<void> {
    if ((await this.findRun()) !== undefined) return;
    await this.settle(signal);
    const state = await this.#beginStart(signal);
    const run = (await this.#loadMemory(state.spec, signal)) ?? {
      ...state,
      start: await launchMachine(this.tools, state, signal),
    };
    await withUndoOnFailure(async (revert) => {
      revert.add(() => killVm(this.tools, signal));
      await plugHostDevicesAtStart(this.tools, run.start, signal);
      for (const nic of nicsOf(run.spec)) await connectTap(this.tools, nic, signal);
      await this.#save(run);
    });
    await this.pauses.setFrozen(false, signal);
  }

  async #loadMemory(spec: RuntimeSpec, signal: AbortSignal): Promise<Required<MachineState> | undefined> {
    try {
      return await loadMemory(this.tools, spec, signal);
    } catch (cause) {
      await killVm(this.tools, signal);
      if (spec.keepsMemory !== true) return undefined;
      throw new HostError(
        'NotSupported',
        'resuming from its saved memory ("muster start --force" unsets statefulStop, and boots it instead)',
        { cause },
      );
    }
  }

  async #beginStart(signal: AbortSignal): Promise<MachineState> {
    this.#savingFailure = undefined;
    this.departure.forget();
    const before = await this.load();
    if (before === undefined)
      throw new HostError('NotFound', `starting virtual machine ${this.#name}: it is not defined`);
    await this.#clear(signal);
    // The last start is dropped, so that a failed start is reported with its error, and not as another exit.
    const state = { spec: before.spec, slots: assignSlots(before.slots, nicsOf(before.spec)) };
    await this.#save(state);
    return state;
  }

  /** Excludes changes during a snapshot, which runs on another worker. Saved memory must match the recorded hardware. */
  async #change(work: () => Promise<void>): Promise<void> {
    if (this.#isMemoryInUse || this.pauses.isStill)
      throw new HostError('Busy', 'the VM cannot be changed until its snapshot has finished');
    const done = work();
    this.#changed = done.catch(() => undefined);
    await done;
  }

  async #update(signal: AbortSignal): Promise<void> {
    const { host, monitor } = this.tools;
    const run = await this.findRun();
    if (run === undefined) return;
    const { cgroups, spec } = run.start;
    const { limits } = findLiveApplicableSpec(spec, run.spec).spec;
    await applyCgroupSettings(
      cgroups,
      buildVmCgroupSettings(spec.limits, host),
      buildVmCgroupSettings(limits, host),
    );
    this.departure.forget();
    // A mirror that is left from a move under an earlier musterd would prevent the disk from growing.
    await abortSending(this.tools);
    // QEMU crashes if it has to grow a disk that it has released.
    await reactivateSourceQemu(this.tools, spec, signal);
    await throttleDisk(monitor, limits, signal);
    try {
      await growMachine(monitor, { ...spec, limits }, signal);
    } catch (error) {
      // Partial growth cannot be undone, so it is recorded. The cgroup, and any QEMU that loads this memory, are
      // sized from it.
      await this.#note(run, {
        spec: { ...spec, limits: { ...limits, ...(await readSize(monitor, signal)) } },
      });
      throw error;
    }
    await this.#note(run, { spec: { ...spec, limits } });
  }

  async #plug(device: DeviceSpec, signal: AbortSignal): Promise<void> {
    const had = (await this.findRun())?.start.spec.devices.find(({ id }) => id === device.id);
    if (had?.type === 'nic' && !isDeepStrictEqual(had, device)) await this.#unplug(had, signal);
    const run = await this.#requireRun('attaching a device');
    const devices = [...run.start.spec.devices.filter(({ id }) => id !== device.id), device];
    const slots = assignSlots(run.slots, nicsOf({ devices }));
    const spec = { ...run.start.spec, devices };
    if (isHostDevice(device)) await plugHostDevice(this.tools, { ...run.start, spec }, device, signal);
    if (device.type === 'nic') {
      await plugNic(this.tools, { start: run.start, slots }, device, signal);
      if (run.start.unconnected?.includes(device.id) === true)
        await toggleLink(this.tools, device.id, signal);
    }
    const unconnected = run.start.unconnected?.filter((id) => id !== device.id) ?? [];
    await this.#note({ ...run, slots }, { spec, unconnected });
    if (device.type === 'directory') await this.#mounts.mountAll();
  }

  async #unplug(device: DeviceSpec, signal: AbortSignal): Promise<void> {
    const run = await this.findRun();
    if (run === undefined) return;
    const devices = run.start.spec.devices.filter(({ id }) => id !== device.id);
    if ((device.type === 'directory' || device.type === 'nic') && device.isCutOff !== true) {
      await this.#note(run, {
        spec: { ...run.start.spec, devices: [...devices, { ...device, isCutOff: true }] },
      });
      if (device.type === 'directory') await this.#mounts.unmount(device);
    }
    if (isHostDevice(device)) await unplugHostDevice(this.tools, device, signal);
    else await unplugNic(this.tools, device.id, signal);
    const unconnected = run.start.unconnected?.filter((id) => id !== device.id) ?? [];
    await this.#note(run, { spec: { ...run.start.spec, devices }, unconnected });
  }

  async #setFrozen(isWanted: boolean, signal: AbortSignal): Promise<void> {
    const run = await this.findRun();
    if (run?.start.isTwin === true && !isWanted) await this.#note(run, { isTwin: false });
    if (run !== undefined) await this.pauses.setFrozen(isWanted, signal);
  }

  async #requestStop(signal: AbortSignal): Promise<void> {
    const run = await this.findRun();
    if (run === undefined) return;
    if (run.start.isTwin === true) {
      await this.#note(run, { stopRequestedAtMs: this.tools.clock.now() });
      return killVm(this.tools, signal);
    }
    if (run.spec.keepsMemory === true) {
      refuseHostBoundDevices(run.start.spec, 'stopping it');
      this.#beginSaving(run);
      return;
    }
    // Errors are ignored: a hung QEMU is killed after the grace period, like a hung guest.
    await this.pauses.setFrozen(false, signal).catch(() => undefined);
    if (run.start.stopRequestedAtMs === undefined) this.#stillAtStopMs = this.pauses.stillMs;
    await this.#note(run, { stopRequestedAtMs: run.start.stopRequestedAtMs ?? this.tools.clock.now() });
    void this.agent.powerOff();
    this.qemuAgent.requestShutdown();
    await this.tools.monitor.ask('system_powerdown', {}, signal).catch(() => undefined);
  }

  /** Starts a stateful stop. If the last attempt failed and the VM was resumed, throws that error once instead. */
  #beginSaving(run: Required<MachineState>): void {
    const failure = this.#savingFailure;
    this.#savingFailure = undefined;
    if (failure !== undefined) throw failure;
    const { signal } = new AbortController();
    const atMs = this.tools.clock.now();
    const settle = async (): Promise<void> => {
      const state = this.#state;
      if (state?.start?.process === run.start.process && !(await isAlive(run.start.process)))
        await this.#note({ ...state, start: state.start }, { stopRequestedAtMs: atMs });
    };
    this.#saving ??= {
      atMs,
      ended: this.withMemorySaved(() => killVm(this.tools, signal), signal)
        .finally(settle)
        .catch(
          (error: unknown) =>
            void (this.#savingFailure = hostErrorFrom(error, 'stopping it with its memory')),
        )
        .finally(() => (this.#saving = undefined)),
    };
  }

  async #delete(signal: AbortSignal): Promise<void> {
    if ((await this.observe(signal)).state !== 'Stopped')
      throw new HostError('InUse', `deleting virtual machine ${this.#name}: it is running`);
    await this.#clear(signal);
    await this.supply(undefined, signal);
    await rm(this.tools.home, { recursive: true, force: true });
    this.#state = undefined;
  }

  /** Removes the leftovers of an earlier start, including an interrupted one. */
  async #clear(signal: AbortSignal): Promise<void> {
    this.#qemuAgent?.end();
    this.#qemuAgent = undefined;
    await killVm(this.tools, signal);
    await removeMachineCgroup(this.tools, this.#name, this.#state?.start?.cgroups ?? []);
  }

  #note(run: Required<MachineState>, change: Partial<MachineStart>): Promise<void> {
    return this.#save({ ...run, start: { ...run.start, ...change } });
  }

  async #save(state: MachineState): Promise<void> {
    await writeMachineState(this.tools.home, state);
    this.#state = state;
  }
}
