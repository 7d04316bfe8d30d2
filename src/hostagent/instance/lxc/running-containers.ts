import { dirname, join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import type { Attachment, Attachments, DeviceSpec } from '../../device/driver.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { maxIds } from '../../exec/id-map.ts';
import { readText } from '../../exec/read-text.ts';
import { isAlive } from '../../exec/process-identity.ts';
import { applyCgroupSettings, setFrozen, thawDescendantCgroups } from '../../cgroup/cgroup-files.ts';
import { locateCgroup, payloadCgroup } from '../../cgroup/cgroup-places.ts';
import { portUndoCommand } from '../../network/port-script.ts';
import type { InstanceLimits, InstanceRun, RuntimeSpec } from '../driver.ts';
import { differsOnlyInMtu } from '../backend/other-mtu.ts';
import { listDefaultDevices } from './default-devices.ts';
import { findExitedDeviceHelpers } from './device-helpers.ts';
import { attachLive, detachLive, type LiveContainer } from './live-attachments.ts';
import { findDisks } from './find-disks.ts';
import { listNodeRules } from './lxc-config.ts';
import type { InstanceHost } from '../instance-host.ts';
import {
  hasDiskIoLimits,
  limitsToCgroupSettings,
  weightSettings,
} from '../backend/limits-to-cgroup-settings.ts';
import type { LxcStart } from './lxc-state.ts';
import type { LxcStateCache } from './lxc-state-cache.ts';
import { hotplugStderrFile, type LxcTools } from './lxc-tools.ts';
import type { MemberCgroup } from '../../cgroup/member-cgroup.ts';
import { listMountPoints } from './nested-attachments.ts';
import { buildBootScript, listMtuCommands, type HotplugPaths } from './plug-devices.ts';
import { TemporaryFreezes } from './temporary-freezes.ts';

export interface RunningContainersDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  readonly host: InstanceHost;
  readonly directory: string;
  readonly portsDirectory: string;
  readonly states: LxcStateCache;
  readonly tools: Pick<LxcTools, 'allowDevice' | 'removeLinks'>;
  readonly cgroup: Pick<MemberCgroup, 'of'>;
}

/** Each container has this file beside its configuration. */
export const bootScriptFile = 'plug-devices';

/** Applies live changes to running containers. Each change is recorded last, so that an interrupted one is repeated. */
export class RunningContainers {
  readonly #deps: RunningContainersDeps;
  readonly #still: TemporaryFreezes;

  constructor(deps: RunningContainersDeps) {
    this.#deps = deps;
    this.#still = new TemporaryFreezes(deps.clock);
  }

  async update(name: string, signal: AbortSignal): Promise<void> {
    const { commands, host, states } = this.#deps;
    const state = await states.load(name);
    if (state?.start === undefined) return;
    const { spec, start } = state;
    const hasDisk = hasDiskIoLimits(start.spec.limits) || hasDiskIoLimits(spec.limits);
    const disks = hasDisk ? await findDisks(commands, start.spec.rootfs, signal) : undefined;
    const before = limitsToCgroupSettings(start.spec.limits, { ...host, disks });
    await applyCgroupSettings(
      await this.listCgroups(name),
      before,
      limitsToCgroupSettings(spec.limits, { ...host, disks }),
    );
    const runsWith = { ...start.spec, limits: spec.limits };
    await states.save(name, { ...state, start: { ...start, spec: runsWith } });
  }

  /** liblxc cannot set the weight, because it is outside the cgroup that it configures. */
  async applyWeight(name: string, limits: InstanceLimits): Promise<void> {
    const cgroups = await this.listCgroups(name);
    // A container that has exited at once has none.
    if (cgroups.length > 0) await applyCgroupSettings(cgroups, [], weightSettings(limits, this.#deps.host));
  }

  async describeRun(name: string, signal: AbortSignal): Promise<InstanceRun | undefined> {
    const { commands, host, states } = this.#deps;
    const start = (await states.load(name))?.start;
    if (start === undefined) return undefined;
    const { devices, limits, rawLxc = [], rootfs } = start.spec;
    const disks = hasDiskIoLimits(limits) ? await findDisks(commands, rootfs, signal) : undefined;
    return {
      cgroups: await this.listCgroups(name),
      limits: limitsToCgroupSettings(limits, { ...host, disks }).filter(
        ({ file }) => !rawLxc.some((line) => line.includes(file)),
      ),
      mounts: new Map(devices.map(({ id }) => [id, start.attachments[id]?.flatMap(listMountPoints) ?? []])),
    };
  }

  async plug(
    name: string,
    device: DeviceSpec,
    attachments: readonly Attachment[],
    signal: AbortSignal,
  ): Promise<void> {
    const { init, start } = (await this.#deps.states.load(name)) ?? {};
    if (init === undefined || start === undefined || !(await isAlive(init)))
      throw new HostError('Busy', `attaching a device to ${name}: it is not running`);
    if (device.type === 'tpm' && start.hasDeviceRules === true && start.spec.isPrivileged !== true)
      throw new HostError(
        'NotSupported',
        `attaching a TPM to ${name}: a container that intercepts mknod gets one only at its start; restart it`,
      );
    const had = start.spec.devices.find(({ id }) => id === device.id);
    const container = await this.#describe(name, init.pid, start);
    const displaced: string[] = [];
    if (differsOnlyInMtu(had, device))
      for (const command of listMtuCommands(device, container.pid))
        await this.#deps.commands.run(command, signal);
    else displaced.push(...(await attachLive(container, device.id, attachments, signal)));
    await this.allowNodes(name, { ...start, attachments: { [device.id]: attachments } }, signal);
    const all = { ...start.attachments, [device.id]: attachments };
    const others = start.spec.devices.filter(({ id }) => id !== device.id);
    await this.#noteDevices(name, [...others, device], all, displaced);
  }

  /** Adds the device nodes to the rules of a container that has any. They last until it next boots. */
  async allowNodes(name: string, start: LxcStart, signal: AbortSignal): Promise<void> {
    if (start.hasDeviceRules !== true && start.spec.isPrivileged !== true) return;
    for (const rule of listNodeRules(start.attachments))
      await this.#deps.tools.allowDevice(name, rule, signal);
  }

  async unplug(name: string, { id }: DeviceSpec, signal: AbortSignal): Promise<void> {
    const { commands, states, tools } = this.#deps;
    const { init, start } = (await states.load(name)) ?? {};
    if (init === undefined || start === undefined) return;
    const { [id]: gone = [], ...attachments } = start.attachments;
    for (const nic of gone.filter((attachment) => attachment.kind === 'nic')) {
      await tools.removeLinks([nic.hostName], signal);
      if (nic.bridge === undefined)
        await commands.run(portUndoCommand(this.#deps.portsDirectory, nic.hostName), signal);
    }
    const displaced = (await isAlive(init))
      ? await detachLive(await this.#describe(name, init.pid, start), id, signal)
      : [];
    const others = start.spec.devices.filter((device) => device.id !== id);
    await this.#noteDevices(name, others, attachments, displaced);
  }

  /** Returns the effective spec, without the devices whose helper process has exited. */
  async readSpec(name: string, pid: number, start: LxcStart): Promise<RuntimeSpec> {
    const { attachments } = start;
    const spec = await this.#withSharedIds(pid, start);
    const ended = await findExitedDeviceHelpers(attachments, join(this.#deps.directory, name));
    if (ended.length === 0) return spec;
    return { ...spec, devices: spec.devices.filter((device) => ended.every(({ id }) => id !== device.id)) };
  }

  /**
   * Earlier releases gave the host's whole range of IDs to a container whose disk has none. A count that no definition can
   * have makes it report that it needs a restart.
   */
  async #withSharedIds(pid: number, { hasDeviceRules, spec }: LxcStart): Promise<RuntimeSpec> {
    if (hasDeviceRules !== undefined) return spec;
    const lines = (await readText(`/proc/${pid}/uid_map`)).split('\n');
    const isShared = lines
      .map((line) => line.trim().split(/ +/).map(Number))
      .some(([inside = 0, host = 0]) => host - inside === this.#deps.host.idMap.base);
    return isShared ? { ...spec, idCount: maxIds + 1 } : spec;
  }

  async isFrozen(name: string): Promise<boolean> {
    return this.#still.isFrozenOnRequest(name, await this.listCgroups(name));
  }

  async setFrozen(name: string, isWanted: boolean): Promise<void> {
    this.#still.giveUp(name);
    if (!(await this.#isUp(name)) || (await this.isFrozen(name)) === isWanted) return;
    await setFrozen(await this.listCgroups(name), isWanted);
  }

  async thawToKill(name: string, signal: AbortSignal): Promise<void> {
    await this.setFrozen(name, false);
    // Errors are ignored, because cgroups may come and go during the search, and the kill must still happen.
    await thawDescendantCgroups(this.#deps.commands, await this.listCgroups(name), signal).catch(
      () => undefined,
    );
  }

  async whileQuiesced(name: string, maxMs: number, work: () => Promise<void>): Promise<boolean> {
    if (await this.#isUp(name)) return this.#still.keep(name, await this.listCgroups(name), maxMs, work);
    await work();
    return true;
  }

  /** See `buildBootScript`. */
  async writeBootScript(name: string, attachments: Attachments): Promise<void> {
    const places = await this.#placesOf(name);
    const script = buildBootScript(attachments, places, join(places.own, hotplugStderrFile));
    await replaceFile(join(places.own, bootScriptFile), script, 0o700);
  }

  async #isUp(name: string): Promise<boolean> {
    const init = (await this.#deps.states.load(name))?.init;
    return init !== undefined && (await isAlive(init));
  }

  async #describe(name: string, pid: number, { attachments, spec }: LxcStart): Promise<LiveContainer> {
    const { commands } = this.#deps;
    const deviceIds = spec.devices.map(({ id }) => id);
    return { commands, pid: `${pid}`, places: await this.#placesOf(name), attachments, deviceIds };
  }

  /** The displaced devices are recorded as detached, so the next plan attaches them again and reports their errors. */
  async #noteDevices(
    name: string,
    allDevices: readonly DeviceSpec[],
    allAttachments: Attachments,
    displaced: readonly string[],
  ): Promise<void> {
    const { states } = this.#deps;
    const state = await states.load(name);
    if (state?.start === undefined) return;
    const devices = allDevices.filter(({ id }) => !displaced.includes(id));
    const own = Object.fromEntries(Object.entries(allAttachments).filter(([id]) => !displaced.includes(id)));
    // Add the default devices only if the container was started with them, which early releases did not do.
    const attachments = 'defaults' in own ? { ...own, ...listDefaultDevices(own) } : own;
    await this.writeBootScript(name, attachments);
    const start = { ...state.start, spec: { ...state.start.spec, devices }, attachments };
    await states.save(name, { ...state, start });
  }

  async #placesOf(name: string): Promise<HotplugPaths> {
    const { directory, portsDirectory, states } = this.#deps;
    const volume = dirname((await states.load(name))?.spec.rootfs ?? '');
    return { ports: portsDirectory, own: join(directory, name), volume };
  }

  /** Returns the cgroup of the container's processes in each hierarchy. */
  async listCgroups(name: string): Promise<readonly string[]> {
    const { cgroup, states } = this.#deps;
    const { cgroups, init } = (await states.load(name)) ?? {};
    // Earlier releases did not record the cgroups.
    const places = cgroups ?? (init === undefined ? [] : await locateCgroup(init.pid, cgroup.of(name)));
    return places.map((place) => join(place, payloadCgroup));
  }
}
