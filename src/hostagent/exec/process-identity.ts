import { readFile } from 'node:fs/promises';
import { readOnce } from '../../base/read-once.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';

/** A PID and its start time, which together identify a process within one boot. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks since the host booted. */
  readonly startTicks: number;
  readonly bootId: string;
}

/** Returns the start time from `/proc/<pid>/stat`, or undefined for a zombie. */
export function parseStartTicks(stat: string): number | undefined {
  // The second field is the program's name in parentheses, and may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state] = fields;
  const startTicks = Number(fields[19]);
  return state === 'Z' || state === 'X' || !Number.isSafeInteger(startTicks) ? undefined : startTicks;
}

export async function identifyProcess(pid: number): Promise<ProcessIdentity | undefined> {
  const stat = await readProc(`/proc/${pid}/stat`);
  const startTicks = stat === undefined ? undefined : parseStartTicks(stat);
  return startTicks === undefined ? undefined : { pid, startTicks, bootId: await readBootId() };
}

/** Returns the identity of the parent process, or undefined if the parent is PID 1 or has exited. */
export async function identifyParent(pid: number): Promise<ProcessIdentity | undefined> {
  const stat = (await readProc(`/proc/${pid}/stat`)) ?? '';
  const parentPid = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]);
  return Number.isSafeInteger(parentPid) && parentPid > 1 ? identifyProcess(parentPid) : undefined;
}

export async function isAlive({ pid, startTicks, bootId }: ProcessIdentity): Promise<boolean> {
  const stat = await readProc(`/proc/${pid}/stat`);
  if (stat === undefined || parseStartTicks(stat) !== startTicks) return false;
  return (await readBootId()) === bootId;
}

export const readBootId = readOnce(async () =>
  (await readFile('/proc/sys/kernel/random/boot_id', 'utf8')).trim(),
);

/** Signals a process, and ignores that it may have exited. */
export function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (systemCodeOf(error) !== 'ESRCH') throw error; // ESRCH: the process has already exited
  }
}

/** Returns undefined if the file cannot be read, because a process can exit at any time. */
async function readProc(path: string): Promise<string | undefined> {
  return readFile(path, 'utf8').catch(() => undefined);
}
