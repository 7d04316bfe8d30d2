import type { Socket } from 'node:net';
import { addAbortSignal, PassThrough } from 'node:stream';
import { mebibyte } from '../../../base/sizes.ts';
import { readUsage } from '../backend/read-usage.ts';
import { enforcedHostStateOf } from '../../drift/enforced-host-state.ts';
import { HostError } from '../../exec/host-error.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { ProcessWatch } from '../../exec/process-watch.ts';
import type { Session } from '../../exec/session.ts';
import { ConsoleLogs } from '../backend/console-log/console-logs.ts';
import { readLog } from '../backend/console-log/read-log.ts';
import { buildFileOperationArgs } from '../backend/file-work.ts';
import { defaultExecEnvironment } from '../backend/default-exec-environment.ts';
import type {
  FileOperation,
  InputValues,
  InstanceAddress,
  InstanceDriver,
  InstanceObservation,
  InstanceProgram,
  InstanceStep,
  InstanceUsage,
  LiveMigrationTarget,
  LogOptions,
  VmMemoryOperations,
  InstanceRun,
} from '../driver.ts';
import { parseInstanceHostName } from '../../shared/instance-names.ts';
import { connectSocketInDirectory } from './connect-socket-in-directory.ts';
import { listVmHelperProcesses } from './devices/list-helpers.ts';
import { parseGuestAddresses, parseLeasedAddresses, readLeaseLines } from './guest/machine-addresses.ts';
import { buildVmCgroupSettings } from './machine-cgroup.ts';
import { nicsOf, sizeOf } from './machine-shape.ts';
import type { QemuDriverDeps } from './machine-tools.ts';
import { Machine } from './machine.ts';

/** The container driver applies the combined limits, in the cgroup that both drivers share. */
export interface MachineDriver extends Omit<Required<InstanceDriver>, 'limitTogether' | 'name'> {
  has(name: string): boolean;
}

/** Virtual machines on QEMU, each with a small supervisor: see `native/muster-vm/main.c`. */
export async function createQemuDriver(deps: QemuDriverDeps): Promise<MachineDriver> {
  const names = await listDirectory(deps.directory);
  return new QemuDriver(
    deps,
    names.filter((name) => parseInstanceHostName(name) !== undefined),
  );
}

/** Whether the VM is paused, in which case its guest agents cannot respond. */
async function isAtRest({ pauses }: Machine): Promise<boolean> {
  return (await pauses.observe(new AbortController().signal)).isFrozen;
}

class QemuDriver implements MachineDriver {
  readonly #deps: QemuDriverDeps;
  readonly #machines: Map<string, Machine>;
  readonly #takenConsoles = new Set<string>();
  readonly #watchers = new Set<(name: string) => void>();
  readonly #processes: ProcessWatch;
  readonly #logs: ConsoleLogs;

  readonly memory: VmMemoryOperations = {
    withSaved: async (name, ...rest) => this.#find(name).withMemorySaved(...rest),
    send: (name, ...rest) => this.#send(name, ...rest),
    isOverdue: (name) => this.#machines.get(name)?.departure.isOverdue() ?? false,
    isLeaving: (name) => this.#machines.get(name)?.departure.isLeaving() ?? false,
    endSent: async (name, ...rest) => (await this.#machines.get(name)?.endSent(...rest)) ?? false,
    receive: async (name, ...rest) => this.#find(name).receive(...rest),
    settle: async (name, signal) => this.#machines.get(name)?.settle(signal),
  };

  constructor(deps: QemuDriverDeps, names: readonly string[]) {
    this.#deps = deps;
    this.#logs = new ConsoleLogs(deps);
    this.#processes = new ProcessWatch(deps.clock);
    this.#machines = new Map(names.map((name) => [name, new Machine(deps, name)]));
  }

  has(name: string): boolean {
    return this.#machines.has(name);
  }

  list(): Promise<readonly string[]> {
    return Promise.resolve([...this.#machines.keys()]);
  }

  async observe(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined> {
    const observed = await this.#machines.get(name)?.observe(signal);
    if (observed?.pid !== undefined) this.#processes.watch(observed.pid, { onEnd: () => this.#report(name) });
    if (observed?.pid !== undefined && !observed.isFrozen) this.#machines.get(name)?.qemuAgent.ensureThawed();
    if (observed?.pid !== undefined) this.#logs.track(name);
    return observed;
  }

  async apply(step: InstanceStep, signal: AbortSignal): Promise<void> {
    const name = step.action === 'define' ? step.spec.name : step.name;
    const machine =
      step.action === 'define' && !this.has(name) ? new Machine(this.#deps, name) : this.#find(name);
    if (step.action === 'delete') await this.#logs.remove(name, () => machine.apply(step, signal));
    else await machine.apply(step, signal);
    if (step.action === 'define') this.#machines.set(name, machine);
    if (step.action === 'delete') this.#machines.delete(name);
  }

  supply(name: string, values: InputValues | undefined, signal: AbortSignal): Promise<void> {
    return this.#find(name).supply(values, signal);
  }

  async readAddresses(name: string): Promise<readonly InstanceAddress[]> {
    const machine = this.#find(name);
    const start = (await machine.findRun())?.start;
    if (start === undefined) return [];
    const nics = nicsOf(start.spec);
    const ours = await machine.agent.readAddresses();
    const told =
      ours === undefined || machine.agent.isSilent
        ? ((await machine.qemuAgent.readAddresses()) ?? ours)
        : ours;
    if (told !== undefined) return parseGuestAddresses(told, nics);
    const leases = await readLeaseLines(this.#deps.networksDirectory, nics);
    return parseLeasedAddresses(
      leases.filter((line) => !start.oldLeases.includes(line)),
      nics,
    );
  }

  readTcpSockets(name: string): Promise<string | undefined> {
    return this.#find(name).agent.readTcpSockets();
  }

  isListening(name: string, port: number): Promise<boolean> {
    return this.#find(name).agent.isListening(port);
  }

  /** Uses the host's figures, except for memory and processes, which only the guest knows. No decision depends on those. */
  async readUsage(name: string): Promise<InstanceUsage | undefined> {
    const machine = this.#find(name);
    const start = (await machine.findRun())?.start;
    if (start === undefined) return undefined;
    const usage = await readUsage(start.cgroups, process.pid);
    const interfaces = nicsOf(start.spec).flatMap((nic) => {
      const tap = usage.interfaces[nic.id];
      return tap === undefined ? [] : [[nic.name, { received: tap.sent, sent: tap.received }] as const];
    });
    const told = (await isAtRest(machine))
      ? undefined
      : await machine.agent.readUsage(sizeOf(start.spec.limits).memoryMib * mebibyte);
    return { ...usage, ...told, isFromGuest: told !== undefined, interfaces: Object.fromEntries(interfaces) };
  }

  async describeRun(name: string): Promise<InstanceRun | undefined> {
    const machine = this.#find(name);
    const start = (await machine.findRun())?.start;
    if (start === undefined) return undefined;
    const { commands, home, host } = machine.tools;
    const helpers = await listVmHelperProcesses(home, start.spec.devices);
    const onEnd = (): void => enforcedHostStateOf(commands).listener?.onKept(name);
    for (const { pid } of helpers) if (pid !== 0) this.#processes.watch(pid, { onEnd });
    return {
      cgroups: start.cgroups,
      limits: buildVmCgroupSettings(start.spec.limits, host),
      mounts: new Map(),
      helpers,
    };
  }

  async whileQuiesced(name: string, maxMs: number, work: () => Promise<void>): Promise<boolean> {
    const machine = this.#find(name);
    const paused = (): Promise<boolean> => machine.pauses.whileQuiesced(maxMs, work);
    if ((await machine.findRun()) === undefined || (await isAtRest(machine))) return paused();
    // qemu-guest-agent comes first, because it runs the guest's own hooks. Muster's agent skips frozen file systems.
    return machine.qemuAgent.whileFrozen(maxMs, () => machine.agent.whileFrozen(maxMs, paused));
  }

  async open(name: string, program: InstanceProgram, signal: AbortSignal): Promise<Session> {
    const machine = await this.#findRunning(name, signal);
    const environment = {
      ...defaultExecEnvironment,
      ...(await machine.load())?.spec.environment,
      ...(await machine.inputs.read())?.environment,
      ...program.environment,
    };
    return machine.agent.open({ ...program, environment }, signal);
  }

  async connect(name: string, port: number, signal: AbortSignal): Promise<Session | undefined> {
    const { agent } = await this.#findRunning(name, signal);
    return (await agent.isListening(port)) ? agent.open({ port }, signal) : undefined;
  }

  /** Works only while the VM runs, because the host never mounts a guest's file system. */
  async files(name: string, work: FileOperation, signal: AbortSignal): Promise<Session> {
    const { agent } = await this.#findRunning(name, signal);
    return agent.open({ isFiles: true, words: buildFileOperationArgs(work) }, signal);
  }

  async console(name: string, signal: AbortSignal): Promise<Session> {
    const { tools } = await this.#findRunning(name, signal);
    if (this.#takenConsoles.has(name)) throw new HostError('InUse', `attaching to the console of ${name}`);
    this.#takenConsoles.add(name);
    const opened = connectSocketInDirectory(tools.home, 'console').then((socket) =>
      toSocketSession(socket, signal),
    );
    const leave = (): boolean => this.#takenConsoles.delete(name);
    opened.then(({ ended }) => ended).then(leave, leave);
    return opened;
  }

  async screen(name: string, signal: AbortSignal): Promise<Session> {
    const { tools } = await this.#findRunning(name, signal);
    return toSocketSession(await connectSocketInDirectory(tools.home, 'screen'), signal);
  }

  log(name: string, options: LogOptions, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    this.#find(name);
    return Promise.resolve(readLog({ logs: this.#logs, clock: this.#deps.clock }, name, options, signal));
  }

  watchExits(onExit: (name: string) => void, signal: AbortSignal): void {
    this.#watchers.add(onExit);
    signal.addEventListener('abort', () => this.#watchers.delete(onExit), { once: true });
  }

  #report(name: string): void {
    for (const onExit of this.#watchers) onExit(name);
  }

  async *#send(name: string, target: LiveMigrationTarget, signal: AbortSignal): AsyncGenerator<Buffer> {
    try {
      yield* this.#find(name).send(target, signal);
    } finally {
      // Triggers a reconcile, because the move may have been cancelled just before it paused the VM.
      this.#report(name);
    }
  }

  #find(name: string): Machine {
    const machine = this.#machines.get(name);
    if (machine === undefined)
      throw new HostError('NotFound', `${name} is not a virtual machine on this member`);
    return machine;
  }

  async #findRunning(name: string, signal: AbortSignal): Promise<Machine> {
    const machine = this.#find(name);
    const { isFrozen, state } = await machine.observe(signal);
    if (state === 'Running' && !isFrozen) return machine;
    throw new HostError('Busy', `opening a session in ${name}: it is not running, or is frozen`);
  }
}

/** Wraps a serial console or a screen. It has no size, signals or end of input, and lasts until either side closes. */
function toSocketSession(socket: Socket, signal: AbortSignal): Session {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  stdin.pipe(addAbortSignal(signal, socket), { end: false }).pipe(stdout);
  const ended = new Promise<number>((resolve, reject) => {
    socket.once('close', () => {
      stdout.end();
      if (signal.aborted)
        reject(signal.reason as Error); // abort reasons here are always Errors
      else resolve(0);
    });
  });
  return {
    stdin,
    stdout,
    stderr: new PassThrough().end(),
    ended,
    resize: () => undefined,
    signal: () => undefined,
  };
}
