import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../base/clock.ts';
import { HostError } from '../../exec/host-error.ts';
import { readBootId } from '../../exec/process-identity.ts';
import type { RuntimeSpec } from '../driver.ts';
import { SecretFilesTmpfs } from '../backend/secret-files-tmpfs.ts';
import { refuseConflictingDefinition } from '../backend/refuse-conflicting-definition.ts';
import { applyCombinedLimits } from '../../cgroup/host-share.ts';
import { attachmentsOf } from './lxc-state.ts';
import type { LxcInfo } from './lxc-output.ts';
import type { CpuBalancer } from './cpus/cpu-balancer.ts';
import type { GuestSockets } from './guest-socket/guest-sockets.ts';
import { prepareBoot, type PrepareBootDeps, type StartStep } from './prepare-boot.ts';
import { bootsFile } from './count-boots.ts';
import { hotplugStderrFile, exitCodeFile } from './lxc-tools.ts';
import type { ContainerObserver, ContainerObserverDeps } from './container-observer.ts';
import { removeInterceptionSocket } from './kernel/prepare-sysctls-and-seccomp.ts';
import { takeStartIds, type DiskIdsDeps } from './kernel/disk-ids.ts';
import { hasDeviceRules } from './kernel/has-device-rules.ts';
import { removeRootMount } from './kernel/root-mount.ts';

export interface ContainerLifecycleDeps extends ContainerObserverDeps, DiskIdsDeps, PrepareBootDeps {
  readonly observer: ContainerObserver;
  readonly cpus: CpuBalancer;
  readonly guests: GuestSockets;
  readonly clock: Clock;
}

/** Defines, starts, stops and deletes containers. Each step can be repeated after an interruption. */
export class ContainerLifecycle {
  readonly #deps: ContainerLifecycleDeps;

  constructor(deps: ContainerLifecycleDeps) {
    this.#deps = deps;
  }

  async define(spec: RuntimeSpec): Promise<void> {
    const state = await this.#deps.states.load(spec.name);
    if (state === undefined) {
      // A container whose state file is lost may be running. It is recorded like an interrupted start, so that
      // liblxc is queried.
      const isThere = await this.#deps.observer.isThere(spec.name);
      const attachments = attachmentsOf(spec);
      const start = { atMs: this.#deps.clock.now(), bootId: '', spec, attachments, isOpen: true };
      await this.#deps.states.save(spec.name, isThere ? { spec, start } : { spec });
      return;
    }
    refuseConflictingDefinition(state.spec, spec);
    if (!isDeepStrictEqual(state.spec, spec)) await this.#deps.states.save(spec.name, { ...state, spec });
  }

  async start(step: StartStep, signal: AbortSignal): Promise<void> {
    const { name } = step;
    const observed = await this.#deps.observer.observe(name, signal);
    if (observed?.state === 'Running') return;
    const state = await this.#deps.states.load(name);
    if (state === undefined) throw new HostError('NotFound', `starting container ${name}: it is not defined`);
    const { spec } = state;
    const { clock, directory } = this.#deps;
    const diskIds = await takeStartIds(this.#deps, spec, signal);
    using pinned = await this.#deps.cpus.reserve(spec);
    const withCpus = { ...spec, limits: pinned.limits };
    const boot = await prepareBoot(this.#deps, withCpus, { ...step, ...diskIds }, signal);
    for (const file of [bootsFile, hotplugStderrFile, exitCodeFile])
      await rm(join(directory, name, file), { force: true });
    const bootId = await readBootId();
    const start = {
      atMs: clock.now(),
      bootId,
      spec,
      bootLimits: spec.limits,
      hasDeviceRules: hasDeviceRules(spec),
      ...boot,
      isOpen: true,
    };
    using _ = this.#deps.observer.expectStart(name);
    await this.#deps.states.save(name, { spec, start: { ...start, isUnconfirmed: true } });
    let started: LxcInfo;
    try {
      // cloud-init looks for the socket early in the boot.
      await this.#deps.guests.update(name);
      started = await this.#deps.cgroup.whileStarting(async () => {
        // Removes the cgroups that a killed monitor has left behind, because liblxc refuses to start into existing cgroups.
        await this.#deps.cgroup.remove(name, state.cgroups ?? []);
        return this.#deps.tools.start(name, signal, step.recordsExit);
      });
    } catch (error) {
      // An interface that a failed attempt leaves behind would make every later attempt fail.
      await this.#deps.tools.removeLinks(linksOf(spec), signal);
      // The container never ran, so this is not an exit. The status should keep showing the error, not a restart count.
      const info = await this.#deps.tools.info(name, signal).catch(() => undefined);
      if (info?.state === 'STOPPED') await this.#deps.states.note(name, { spec });
      throw error;
    }
    // The first container recreates the parent cgroup, so its limits are set again. Other callers report any
    // problems with them.
    await Promise.all([
      this.limitTogether(),
      this.#deps.observer.noteStarted(name, { spec, start }, started),
    ]);
    await this.#deps.running.applyWeight(name, spec.limits);
  }

  async requestStop(name: string, signal: AbortSignal): Promise<void> {
    const state = await this.#deps.states.load(name);
    if (state === undefined || (await this.#deps.observer.observe(name, signal))?.state !== 'Running') return;
    if (state.stopRequestedAtMs === undefined) {
      const current = (await this.#deps.states.load(name)) ?? state;
      await this.#deps.states.save(name, { ...current, stopRequestedAtMs: this.#deps.clock.now() });
    }
    await this.#deps.running.setFrozen(name, false);
    await this.#deps.tools.requestStop(name, signal);
  }

  /** A request is recorded before its signal is sent, so the previous musterd may have ended between the two. */
  async repeatStop(name: string, signal: AbortSignal): Promise<void> {
    const { init, stopRequestedAtMs } = (await this.#deps.states.load(name)) ?? {};
    if (init !== undefined && stopRequestedAtMs !== undefined) await this.requestStop(name, signal);
  }

  async kill(name: string, signal: AbortSignal): Promise<void> {
    if ((await this.#deps.observer.observe(name, signal))?.state !== 'Running') return;
    await this.#deps.running.thawToKill(name, signal);
    await this.#deps.tools.kill(name, signal);
  }

  async delete(name: string, signal: AbortSignal): Promise<void> {
    const observed = await this.#deps.observer.observe(name, signal);
    if (observed === undefined) return;
    if (observed.state !== 'Stopped')
      throw new HostError('InUse', `deleting container ${name}: it is running`);
    const { cgroups = [] } = (await this.#deps.states.load(name)) ?? {};
    await Promise.all([
      this.#deps.tools.removeLinks([...linksOf(observed.spec), ...linksOf(observed.runsWith)], signal),
      this.#deps.cgroup.remove(name, cgroups),
      this.#deps.confinement.remove(name),
      new SecretFilesTmpfs(join(this.#deps.directory, name)).remove(this.#deps.commands, signal),
      removeRootMount(join(this.#deps.directory, name)),
      this.#deps.ranges.release(name),
      removeInterceptionSocket(join(this.#deps.directory, name)),
    ]);
    await rm(join(this.#deps.directory, name), { recursive: true, force: true });
    this.#deps.states.forget(name);
    await this.#deps.guests.update(name);
  }

  async limitTogether(): Promise<readonly string[]> {
    const { cgroups, share } = this.#deps.host;
    const missing = (['memory', 'pids'] as const).filter((controller) => cgroups[controller] === undefined);
    const known = [...this.#deps.states.list().values()].flatMap(({ cgroups = [] }) => cgroups);
    const problems = await applyCombinedLimits(await this.#deps.cgroup.list(known), share);
    return [...missing.map((controller) => `this host has no ${controller} cgroup controller`), ...problems];
  }
}

function linksOf(spec: RuntimeSpec | undefined): readonly string[] {
  return spec?.devices.filter(({ type }) => type === 'nic').map(({ id }) => id) ?? [];
}
