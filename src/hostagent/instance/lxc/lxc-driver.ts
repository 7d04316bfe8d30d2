import { chmod, mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { isAlive } from '../../exec/process-identity.ts';
import { ProcessWatch } from '../../exec/process-watch.ts';
import type { Session, SessionRunner } from '../../exec/session.ts';
import type {
  FileOperation,
  InputValues,
  InstanceDriver,
  InstanceObservation,
  InstanceProgram,
  RuntimeSpec,
  InstanceStep,
  InstanceUsage,
  LogOptions,
  InstanceRun,
} from '../driver.ts';
import { parseInstanceHostName } from '../../shared/instance-names.ts';
import { cgroupBaseOf, listCgroupRoots } from '../../cgroup/cgroup-places.ts';
import { buildAttachNicScript } from './lxc-config.ts';
import type { InstanceHost } from '../instance-host.ts';
import { LxcStateCache } from './lxc-state-cache.ts';
import { SecretFilesTmpfs } from '../backend/secret-files-tmpfs.ts';
import { updateInputFiles } from './input-files.ts';
import { hasTcpListener } from '../backend/has-listener.ts';
import { MemberCgroup } from '../../cgroup/member-cgroup.ts';
import { watchContainers } from './watch-containers.ts';
import { createLxcTools, type LxcTools } from './lxc-tools.ts';
import { readUsage } from '../backend/read-usage.ts';
import { RunningContainers } from './running-containers.ts';
import {
  buildPortForwardCommand,
  buildConsoleCommand,
  buildFileAccessCommand,
  buildExecCommand,
} from './build-exec-command.ts';
import { ConsoleLogs } from '../backend/console-log/console-logs.ts';
import { readLog } from '../backend/console-log/read-log.ts';
import { setUpNic } from './application/set-up-nic.ts';
import { Confinement } from './apparmor/confinement.ts';
import { CpuBalancer } from './cpus/cpu-balancer.ts';
import { GuestSockets } from './guest-socket/guest-sockets.ts';
import { ContainerLifecycle } from './container-lifecycle.ts';
import { readDiskIds, type DiskIdsDeps } from './kernel/disk-ids.ts';
import { ContainerObserver } from './container-observer.ts';

export interface LxcDriverDeps extends Pick<DiskIdsDeps, 'ranges'> {
  readonly commands: CommandRunner;
  readonly sessions: SessionRunner;
  readonly clock: Clock;
  readonly host: InstanceHost;
  /** Set if VMs share the cgroup. */
  readonly cgroup?: MemberCgroup;
  /** This driver's own directory. The containers' root must be able to traverse its parents. */
  readonly directory: string;
  /** Holds a rules file for each interface, written by the network drivers. */
  readonly portsDirectory: string;
  readonly lxcfsDirectory: string;
}

/** Containers on liblxc, each supervised by liblxc's own monitor process. */
export async function createLxcDriver(deps: LxcDriverDeps): Promise<InstanceDriver> {
  const { directory } = deps;
  await mkdir(directory, { recursive: true });
  // Each container's root is a different user, and must traverse this directory. Its contents have their own modes.
  await chmod(directory, 0o711);
  await replaceFile(join(directory, attachNicName), buildAttachNicScript(deps.portsDirectory), 0o700);
  return new LxcDriver(deps);
}

const attachNicName = 'attach-nic';

class LxcDriver implements InstanceDriver {
  readonly name = 'lxc';
  readonly #deps: LxcDriverDeps;
  readonly #tools: LxcTools;
  readonly #observer: ContainerObserver;
  readonly #lifecycle: ContainerLifecycle;
  readonly #states: LxcStateCache;
  readonly #processes: ProcessWatch;
  readonly #running: RunningContainers;
  readonly #cpus: CpuBalancer;
  readonly #guests: GuestSockets;
  readonly #logs: ConsoleLogs;

  constructor(deps: LxcDriverDeps) {
    this.#deps = deps;
    this.#tools = createLxcTools(deps.commands, deps.directory);
    const cgroup = deps.cgroup ?? new MemberCgroup(cgroupBaseOf(deps.directory), listCgroupRoots);
    this.#logs = new ConsoleLogs(deps);
    this.#states = new LxcStateCache(deps.directory);
    this.#processes = new ProcessWatch(deps.clock);
    const parts = { ...deps, states: this.#states, tools: this.#tools, cgroup };
    this.#running = new RunningContainers(parts);
    this.#observer = new ContainerObserver({ ...parts, running: this.#running });
    this.#cpus = new CpuBalancer({ ...parts, listCgroups: (name) => this.#running.listCgroups(name) });
    this.#guests = new GuestSockets(parts);
    this.#lifecycle = new ContainerLifecycle({
      ...parts,
      running: this.#running,
      observer: this.#observer,
      cpus: this.#cpus,
      guests: this.#guests,
      confinement: new Confinement(deps),
    });
  }

  async list(): Promise<readonly string[]> {
    const entries = await readdir(this.#deps.directory, { withFileTypes: true });
    const names = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    // Filters out lost+found, which exists if a disk is mounted here.
    return names.filter((name) => parseInstanceHostName(name) !== undefined);
  }

  async observe(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined> {
    const observed = await this.#observer.observe(name, signal);
    if (observed?.pid !== undefined) this.#logs.track(name);
    return observed;
  }

  async readAddresses(name: string, signal: AbortSignal): ReturnType<InstanceDriver['readAddresses']> {
    const init = (await this.#states.load(name))?.init;
    if (init === undefined || !(await isAlive(init))) return [];
    const addresses = await this.#processes.readAddresses(init.pid, signal);
    // The PID may have been reused during the query.
    return (await isAlive(init)) ? addresses : [];
  }

  async isListening(name: string, port: number): Promise<boolean> {
    return hasTcpListener(await this.readTcpSockets(name), port);
  }

  async readTcpSockets(name: string): Promise<string> {
    const init = (await this.#states.load(name))?.init;
    if (init === undefined || !(await isAlive(init))) return '';
    const tables = await Promise.all(
      ['tcp', 'tcp6'].map((family) => readFile(`/proc/${init.pid}/net/${family}`, 'utf8').catch(() => '')),
    );
    return tables.join('');
  }

  async readUsage(name: string): Promise<InstanceUsage | undefined> {
    const init = (await this.#states.load(name))?.init;
    if (init === undefined || !(await isAlive(init))) return undefined;
    return readUsage(await this.#running.listCgroups(name), init.pid);
  }

  describeRun(name: string, signal: AbortSignal): Promise<InstanceRun | undefined> {
    return this.#running.describeRun(name, signal);
  }

  async supply(name: string, values: InputValues | undefined, signal: AbortSignal): Promise<void> {
    const { commands, directory } = this.#deps;
    const store = new SecretFilesTmpfs(join(directory, name));
    if (values === undefined) await store.remove(commands, signal);
    else await updateInputFiles(store, await store.write(commands, values, signal));
  }

  async apply(step: InstanceStep, signal: AbortSignal): Promise<void> {
    switch (step.action) {
      case 'define':
        await this.#lifecycle.define(step.spec);
        return;
      case 'start':
        await this.#lifecycle.start(step, signal);
        return;
      case 'update':
        await this.#update(step.name, signal);
        return;
      case 'plug':
        await this.#plug(step, signal);
        return;
      case 'unplug':
        await this.#running.unplug(step.name, step.device, signal);
        return;
      case 'freeze':
      case 'thaw':
        await this.#running.setFrozen(step.name, step.action === 'freeze');
        return;
      case 'requestStop':
        await this.#lifecycle.requestStop(step.name, signal);
        return;
      case 'kill':
        await this.#lifecycle.kill(step.name, signal);
        return;
      case 'delete':
        await this.#logs.remove(step.name, () => this.#lifecycle.delete(step.name, signal));
    }
  }

  async #update(name: string, signal: AbortSignal): Promise<void> {
    const { start, spec } = (await this.#states.load(name)) ?? {};
    await this.#running.update(name, signal);
    if (start !== undefined && spec !== undefined)
      await this.#cpus.update(name, start.spec.limits, spec.limits);
  }

  async #plug(
    { name, device, attachments }: Extract<InstanceStep, { action: 'plug' }>,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#running.plug(name, device, attachments, signal);
    const isApplication = (await this.#states.load(name))?.start?.surroundings !== undefined;
    if (isApplication && device.type === 'nic') await setUpNic(this.#deps, name, device.name, signal);
  }

  async open(name: string, program: InstanceProgram, signal: AbortSignal): Promise<Session> {
    const spec = await this.#findRunning(name, signal);
    const surroundings = (await this.#states.load(name))?.start?.surroundings;
    return this.#deps.sessions.open(
      buildExecCommand(this.#deps.directory, spec, program, surroundings),
      signal,
    );
  }

  async console(name: string, signal: AbortSignal): Promise<Session> {
    await this.#findRunning(name, signal);
    try {
      return await this.#deps.sessions.open(buildConsoleCommand(this.#deps.directory, name), signal);
    } catch (error) {
      signal.throwIfAborted();
      throw new HostError('InUse', `attaching to the console of ${name}`, { cause: error });
    }
  }

  whileQuiesced(name: string, maxMs: number, work: () => Promise<void>): Promise<boolean> {
    return this.#running.whileQuiesced(name, maxMs, work);
  }

  async connect(name: string, port: number, signal: AbortSignal): Promise<Session | undefined> {
    await this.#findRunning(name, signal);
    if (!(await this.isListening(name, port))) return undefined;
    return this.#deps.sessions.open(buildPortForwardCommand(this.#deps.directory, name, port), signal);
  }

  limitTogether(): Promise<readonly string[]> {
    return this.#lifecycle.limitTogether();
  }

  watchExits(onExit: (name: string) => void, signal: AbortSignal): void {
    watchContainers({ ...this.#deps, processes: this.#processes, states: this.#states }, onExit, signal);
    this.#cpus.follow(signal);
    this.#guests.follow(signal);
    void this.#repeatStops(signal);
  }

  /** Repeats the stop signal. If that fails, the container is killed at its deadline, like one that ignores the signal. */
  async #repeatStops(signal: AbortSignal): Promise<void> {
    for (const name of await this.list().catch(() => []))
      await this.#lifecycle.repeatStop(name, signal).catch(() => undefined);
  }

  async log(name: string, options: LogOptions, signal: AbortSignal): Promise<AsyncIterable<Buffer>> {
    if ((await this.#states.load(name)) === undefined) {
      throw new HostError('NotFound', `reading the log of ${name}: this member has no such instance`);
    }
    return readLog({ logs: this.#logs, clock: this.#deps.clock }, name, options, signal);
  }

  readonly files = async (name: string, work: FileOperation, signal: AbortSignal): Promise<Session> => {
    const { directory, sessions } = this.#deps;
    const observed = await this.observe(name, signal);
    const spec = observed?.spec;
    if (spec === undefined)
      throw new HostError('NotFound', `opening the files of ${name}: this member has no such instance`);
    if (observed?.state === 'Stopped') {
      const { ids, storedAs } = await readDiskIds({ ...this.#deps, tools: this.#tools }, spec, signal);
      const stored = { ...ids, base: storedAs };
      return sessions.open(
        buildFileAccessCommand(work, { rootfs: { directory: spec.rootfs, ids: stored } }),
        signal,
      );
    }
    requireRunning(name, observed);
    return sessions.open(
      buildFileAccessCommand(work, { container: { directory, name, user: 0, group: 0 } }),
      signal,
    );
  };

  async #findRunning(name: string, signal: AbortSignal): Promise<RuntimeSpec> {
    return requireRunning(name, await this.observe(name, signal));
  }
}

function requireRunning(name: string, observed: InstanceObservation | undefined): RuntimeSpec {
  if (observed?.spec === undefined)
    throw new HostError('NotFound', `opening a session in ${name}: this member has no such instance`);
  if (observed.state === 'Running' && !observed.isFrozen) return observed.spec;
  throw new HostError('Busy', `opening a session in ${name}: it is not running, or is frozen`);
}
