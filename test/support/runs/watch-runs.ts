import { readdirSync, readFileSync, existsSync } from 'node:fs';
import path from 'node:path';

import { parseStartTicks } from '../../../src/hostagent/exec/process-identity.ts';
import { cgroupBaseOf } from '../../../src/hostagent/cgroup/cgroup-places.ts';
import type { LxcState } from '../../../src/hostagent/instance/lxc/lxc-state.ts';
import type { Run } from './find-overlaps.ts';
import { parseMachineRuns } from './parse-machine-runs.ts';

export interface RunWatcher {
  /** Every run so far, in the order of their starts. */
  list(): readonly Run[];
  listRunning(): readonly Run[];
  stop(): void;
}

const lookEveryMs = 100;
const tickMs = 10;

/** The clock of all runs: the time since this machine booted. */
export function readUptimeMs(): number {
  return parseFloat(read('/proc/uptime')) * 1_000;
}

/**
 * Asks the kernel, and no member, when the containers of a lab run: from the start of the first process to the last look that
 * found it. A VM runs while its QEMU says so in its log. `directory` holds the data directories of the members.
 */
export function watchRuns(directory: string): RunWatcher {
  const runs: Run[] = [];
  const running = new Map<string, Run>();
  const depth = readIds('self').length + 1;
  let others = new Set<string>();
  const bootedAtMs = Date.now() - readUptimeMs();
  const ofMachines = new Map<string, Run>();
  let runningMachines: readonly Run[] = [];

  function look(): void {
    const seen = listMachines(directory).flatMap((machine) => readMachineRuns(machine, bootedAtMs));
    for (const run of seen) ofMachines.set(`${run.member} ${run.name} ${run.fromMs}`, run);
    runningMachines = seen.filter(({ isOn }) => isOn);
    const nowMs = readUptimeMs();
    for (const [pid, run] of running) {
      if (readStartMs(pid) === run.fromMs) run.untilMs = nowMs;
      else running.delete(pid);
    }
    const pids = readdirSync('/proc').filter((pid) => /^\d+$/.test(pid) && !running.has(pid));
    others = new Set(pids.filter((pid) => others.has(pid)));
    for (const pid of pids.filter((one) => !others.has(one))) {
      const ids = readIds(pid);
      const run = ids.length === depth && ids.at(-1) === '1' ? identify(pid, directory) : 'other';
      if (run === 'other') others.add(pid);
      else if (run !== 'notYet') {
        running.set(pid, run);
        runs.push(run);
      }
    }
  }

  const timer = setInterval(look, lookEveryMs).unref();
  return {
    list() {
      look();
      return [...runs, ...ofMachines.values()].toSorted((a, b) => a.fromMs - b.fromMs);
    },
    listRunning() {
      look();
      return [...running.values(), ...runningMachines];
    },
    stop: () => clearInterval(timer),
  };
}

interface MachineHome extends Pick<Run, 'member' | 'name'> {
  readonly home: string;
}

function listMachines(directory: string): readonly MachineHome[] {
  // Most paths do not exist, and an exception for each, ten times a second, costs more than the check.
  const list = (dir: string): readonly string[] =>
    (existsSync(dir) ? attempt(() => readdirSync(dir)) : []) ?? [];
  return list(directory).flatMap((member) => {
    const dir = path.join(directory, member, 'machines');
    return list(dir).map((name) => ({ member, name, home: path.join(dir, name) }));
  });
}

/** A run whose QEMU was killed is left out: it stays as the last look found it. */
function readMachineRuns(
  { home, member, name }: MachineHome,
  bootedAtMs: number,
): readonly (Run & { readonly isOn: boolean })[] {
  const nowMs = Date.now();
  const uid = readUid(home);
  if (uid === undefined) return [];
  const pid = /"pid":(\d+)/.exec(read(path.join(home, 'state.json')))?.[1] ?? '';
  return parseMachineRuns(read(path.join(home, 'qemu.log')))
    .filter(({ untilMs }) => untilMs !== undefined || read(`/proc/${pid}/cmdline`).includes(name))
    .map(({ fromMs, untilMs }) => ({
      uid,
      name,
      member,
      fromMs: fromMs - bootedAtMs,
      untilMs: (untilMs ?? nowMs) - bootedAtMs,
      isOn: untilMs === undefined,
    }));
}

function readUid(home: string): string | undefined {
  return attempt(() => (JSON.parse(read(path.join(home, 'state.json'))) as Pick<LxcState, 'spec'>).spec.uid);
}

/** `pid` is the first process of a namespace. */
function identify(pid: string, directory: string): Run | 'notYet' | 'other' {
  const fromMs = readStartMs(pid);
  const parent = /^PPid:\t(\d+)/m.exec(read(`/proc/${pid}/status`))?.[1] ?? '';
  // Until it runs the instance's init it is a copy of liblxc's monitor, and the start may still fail.
  if (fromMs === undefined || read(`/proc/${pid}/comm`) === read(`/proc/${parent}/comm`)) return 'notYet';
  const [, base, name = ''] = /(muster\/\w+)\/([^/]+)\/payload/.exec(read(`/proc/${pid}/cgroup`)) ?? [];
  const directoryOf = (member: string): string => path.join(directory, member, 'instances');
  const member = attempt(() => readdirSync(directory))?.find(
    (one) => cgroupBaseOf(directoryOf(one)) === base,
  );
  if (member === undefined) return 'other';
  const uid = readUid(path.join(directoryOf(member), name));
  return uid === undefined ? 'notYet' : { uid, name, member, fromMs, untilMs: fromMs };
}

/** Its id in each namespace that it is in, from the outermost. */
function readIds(pid: string): readonly string[] {
  return /^NSpid:\t(.*)/m.exec(read(`/proc/${pid}/status`))?.[1]?.split('\t') ?? [];
}

function readStartMs(pid: string): number | undefined {
  const ticks = parseStartTicks(read(`/proc/${pid}/stat`));
  return ticks === undefined ? undefined : ticks * tickMs;
}

function read(file: string): string {
  return attempt(() => readFileSync(file, 'utf8')) ?? '';
}

function attempt<T>(look: () => T): T | undefined {
  try {
    return look();
  } catch {
    return undefined; // Processes and their files go away between any two looks.
  }
}
