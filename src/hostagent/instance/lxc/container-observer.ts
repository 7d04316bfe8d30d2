import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import { hostErrorFrom } from '../../exec/host-error.ts';
import { identifyParent, identifyProcess, isAlive, readBootId } from '../../exec/process-identity.ts';
import type { InstanceObservation } from '../driver.ts';
import { limitDescendantCgroups } from '../../cgroup/cgroup-files.ts';
import { locateCgroup } from '../../cgroup/cgroup-places.ts';
import type { LxcStart, LxcState } from './lxc-state.ts';
import type { LxcStateCache } from './lxc-state-cache.ts';
import type { LxcInfo } from './lxc-output.ts';
import type { MemberCgroup } from '../../cgroup/member-cgroup.ts';
import { exitCodeFile, type LxcTools } from './lxc-tools.ts';
import type { RunningContainers } from './running-containers.ts';

export interface ContainerObserverDeps {
  readonly directory: string;
  readonly states: LxcStateCache;
  readonly tools: LxcTools;
  readonly cgroup: MemberCgroup;
  readonly running: RunningContainers;
}

/** Determines a container's state from its state file and its processes, and queries liblxc if those are inconclusive. */
export class ContainerObserver {
  readonly #deps: ContainerObserverDeps;
  readonly #starting = new Set<string>();

  constructor(deps: ContainerObserverDeps) {
    this.#deps = deps;
  }

  /** liblxc reports a container as stopped until the start has begun. An observation must not mistake that for an exit. */
  expectStart(name: string): Disposable {
    this.#starting.add(name);
    return { [Symbol.dispose]: () => void this.#starting.delete(name) };
  }

  async observe(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined> {
    const observed = await this.#observeState(name, signal);
    if (observed?.state !== 'Stopped' || observed.startedAtMs === undefined) return observed;
    const code = await readFile(join(this.#deps.directory, name, exitCodeFile), 'utf8').catch(() => '');
    return /^\d+\n$/.test(code) ? { ...observed, exitCode: Number(code) } : observed;
  }

  async #observeState(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined> {
    const state = await this.#deps.states.load(name);
    if (state === undefined) return this.#observeHalfMade(name, signal);
    const { spec, stopRequestedAtMs } = state;
    // An exit that was observed before the host rebooted must not count as a recent crash.
    const isBygone = state.start?.isOpen === false && state.start.bootId !== (await readBootId());
    const start = isBygone ? undefined : state.start;
    const known = {
      name,
      uid: spec.uid,
      epoch: spec.epoch,
      spec,
      isFrozen: false,
      ...(start === undefined ? {} : { startedAtMs: start.atMs, runsWith: start.spec }),
      ...(start?.attachments['seed'] === undefined ? {} : ({ hasCloudSeed: true } as const)),
      ...(stopRequestedAtMs === undefined ? {} : { stopRequestedAtMs }),
    };
    if (state.init !== undefined && (await isAlive(state.init))) {
      const isFrozen = await this.#deps.running.isFrozen(name);
      const runsWith =
        start === undefined
          ? {}
          : { runsWith: await this.#deps.running.readSpec(name, state.init.pid, start) };
      return { ...known, ...runsWith, state: 'Running', pid: state.init.pid, isFrozen };
    }
    if (start?.isOpen !== true) return { ...known, state: 'Stopped' };
    return this.#askLiblxc(state, known, signal);
  }

  /** Observes a container whose state file was never written or cannot be read. liblxc still knows whether it runs. */
  async #observeHalfMade(name: string, signal: AbortSignal): Promise<InstanceObservation | undefined> {
    if (!(await this.isThere(name))) return undefined;
    const { state, pid } = await this.#deps.tools.info(name, signal);
    const known = { name, uid: '', epoch: 0, isFrozen: false };
    if (state === 'STOPPED') return { ...known, state: 'Stopped' };
    return pid === undefined ? { ...known, state: 'Changing' } : { ...known, state: 'Running', pid };
  }

  /**
   * Queries liblxc about a container whose init is gone or was never recorded: its start was interrupted, it is
   * rebooting, or it has exited.
   */
  async #askLiblxc(
    state: LxcState,
    known: Omit<InstanceObservation, 'pid' | 'state'>,
    signal: AbortSignal,
  ): Promise<InstanceObservation> {
    const { init: _ended, monitor, start, ...rest } = state;
    // If both init and the monitor are gone, the container cannot be rebooting, so liblxc need not be queried.
    if (monitor === undefined || (await isAlive(monitor))) {
      const isStarting = this.#starting.has(known.name);
      const info = await this.#deps.tools.info(known.name, signal);
      // A reboot from inside has dropped the rules for the nodes that were attached since the start.
      if (start !== undefined && info.state === 'RUNNING')
        await this.#deps.running.allowNodes(known.name, start, signal);
      const running = await this.noteRunning(known.name, state, info, state);
      if (running !== undefined) return { ...known, ...running };
      if (isStarting || info.state !== 'STOPPED' || (monitor !== undefined && (await isAlive(monitor))))
        return { ...known, state: 'Changing' };
    }
    const { startedAtMs: _before, runsWith: _spec, ...others } = known;
    if (start !== undefined && (await hasRunInThisBoot(start, state))) {
      await this.#deps.states.note(known.name, { ...rest, start: { ...start, isOpen: false } }, state);
      return { ...known, state: 'Stopped' };
    }
    await this.#deps.states.note(known.name, rest, state);
    return { ...others, state: 'Stopped' };
  }

  /** Records a start that liblxc has confirmed, even if the container has already exited. */
  async noteStarted(name: string, state: LxcState, info: LxcInfo): Promise<void> {
    if ((await this.noteRunning(name, state, info)) !== undefined) return;
    await this.#deps.states.note(name, { ...(await this.#deps.states.load(name)), ...state });
  }

  /** Records a container that has started or rebooted since the last observation. Returns undefined if it is not running. */
  async noteRunning(
    name: string,
    state: LxcState,
    info: LxcInfo,
    seen?: LxcState,
  ): Promise<Pick<InstanceObservation, 'pid' | 'runsWith' | 'state'> | undefined> {
    const isUp = info.pid !== undefined && info.state === 'RUNNING';
    const init = isUp ? await identifyProcess(info.pid) : undefined;
    if (init === undefined) return undefined;
    const [monitor, cgroups] = await Promise.all([
      identifyParent(init.pid),
      locateCgroup(init.pid, this.#deps.cgroup.of(name)),
    ]);
    // The limit is set above the cgroup that the container can write, and before the state is saved, so that an
    // interrupted start repeats it.
    await limitDescendantCgroups(cgroups);
    const isFirst = state.init === undefined;
    const start = isFirst ? state.start : state.start && withLimitsOfBoot(state.start);
    const running = {
      ...state,
      init,
      cgroups,
      ...(start === undefined ? {} : { start }),
      ...(monitor === undefined ? {} : { monitor }),
    };
    await this.#deps.states.note(name, running, seen);
    const runsWith = start === undefined ? {} : { runsWith: start.spec };
    return { ...runsWith, state: 'Running', pid: init.pid };
  }

  isThere(name: string): Promise<boolean> {
    return stat(join(this.#deps.directory, name)).then(
      (found) => found.isDirectory(),
      (error: unknown) => {
        if (systemCodeOf(error) === 'ENOENT') return false;
        throw hostErrorFrom(error, `inspecting container ${name}`);
      },
    );
  }
}

/** After a reboot from inside, liblxc has applied the limits of the original start again. */
function withLimitsOfBoot(start: LxcStart): LxcStart {
  return { ...start, spec: { ...start.spec, limits: start.bootLimits ?? start.spec.limits } };
}

/** A start that was interrupted must not count as an exit, which would delete an ephemeral instance. */
async function hasRunInThisBoot({ bootId, isUnconfirmed }: LxcStart, { init }: LxcState): Promise<boolean> {
  return (isUnconfirmed !== true || init !== undefined) && bootId === (await readBootId());
}
