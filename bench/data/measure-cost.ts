import { readdir, readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';

import { runCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { ticksPerSecond } from '../kit/sample-processes.ts';

export interface Cost {
  readonly seconds: number;
  /** Of the whole machine, so that the kernel's work for the pools counts. */
  readonly cpuSeconds: number;
  /** From the pools of each host. */
  readonly readBytes: readonly number[];
  readonly sentBytes: number;
  /** The highest resident memory of one daemon, and of one daemon with its child processes. */
  readonly daemonBytes: number;
  readonly familyBytes: number;
  /** The highest of any one of those processes. */
  readonly processBytes?: number;
  readonly pauseSeconds?: number;
}

export interface Host {
  readonly member: LabMember;
  /** The daemon's process. Absent for a program that the benchmark runs itself. */
  readonly pid?: number;
}

const sampleMs = 500;
// Programs are in the page cache of any host that has run them before.
const warmScript =
  'cat "$0" /usr/bin/restic "$1"/muster-* "$1"/bin/muster >/dev/null; "$1"/bin/muster --help';
const buildDirectory = `${import.meta.dirname}/../../build`;

export async function dropCaches(): Promise<void> {
  await runCommand('sync', [], { timeoutMs: 600_000 });
  await writeFile('/proc/sys/vm/drop_caches', '3');
  await runCommand('sh', ['-c', warmScript, process.execPath, buildDirectory]);
}

export async function measureCost(hosts: readonly Host[], work: () => Promise<unknown>): Promise<Cost> {
  const before = await readCounters(hosts);
  const startMs = performance.now();
  const ended = work().then(() => performance.now());
  let daemonBytes = 0;
  let familyBytes = 0;
  let processBytes = 0;
  while ((await Promise.race([ended, sleep(sampleMs)])) === undefined) {
    for (const { pid } of hosts) {
      const family = pid === undefined ? await findRestic() : await listFamily(pid);
      const sizes = await Promise.all(family.map(readResidentBytes));
      daemonBytes = Math.max(daemonBytes, sizes[0] ?? 0);
      familyBytes = Math.max(familyBytes, sum(sizes));
      processBytes = Math.max(processBytes, ...sizes);
    }
  }
  const after = await readCounters(hosts);
  return {
    seconds: ((await ended) - startMs) / 1_000,
    cpuSeconds: after.cpuSeconds - before.cpuSeconds,
    readBytes: after.readBytes.map((bytes, index) => bytes - (before.readBytes[index] ?? 0)),
    sentBytes: after.sentBytes - before.sentBytes,
    daemonBytes,
    familyBytes,
    processBytes,
  };
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

async function readCounters(hosts: readonly Host[]) {
  const ticks = (await readText('/proc/stat')).split(/\s+/).slice(1, 8).map(Number);
  const [, , , idle = 0, ioWait = 0] = ticks;
  return {
    cpuSeconds: (sum(ticks) - idle - ioWait) / ticksPerSecond,
    readBytes: await Promise.all(hosts.map(readPoolBytes)),
    sentBytes: sum(await Promise.all(hosts.map(readSentBytes))),
  };
}

async function readPoolBytes({ member }: Host): Promise<number> {
  let bytes = 0;
  for (const device of await readdir('/sys/block')) {
    const file = await readText(`/sys/block/${device}/loop/backing_file`);
    if (!file.startsWith(`${member.dataDirectory}/`)) continue;
    const [, , sectors] = (await readText(`/sys/block/${device}/stat`)).trim().split(/\s+/);
    bytes += 512 * Number(sectors);
  }
  return bytes;
}

async function readSentBytes({ pid }: Host): Promise<number> {
  if (pid === undefined) return 0;
  return Number(/^ *eth0:(?: *\d+ ){8} *(\d+)/m.exec(await readText(`/proc/${pid}/net/dev`))?.[1]);
}

/** Reads only these processes, because a scan of all would take CPU time from the work. */
async function listFamily(pid: number): Promise<readonly number[]> {
  const families = await Promise.all((await listChildren(pid)).map(listFamily));
  return [pid, ...families.flat()];
}

async function listChildren(pid: number): Promise<readonly number[]> {
  const threads = await readdir(`/proc/${pid}/task`).catch(() => []);
  const lists = await Promise.all(threads.map((id) => readText(`/proc/${pid}/task/${id}/children`)));
  return lists.join(' ').split(' ').filter(Boolean).map(Number);
}

async function findRestic(): Promise<readonly number[]> {
  const children = await listChildren(process.pid);
  const names = await Promise.all(children.map((pid) => readText(`/proc/${pid}/comm`)));
  return children.filter((_, index) => names[index] === 'restic\n');
}

async function readResidentBytes(pid: number): Promise<number> {
  return 1024 * Number(/^VmRSS:\s+(\d+)/m.exec(await readText(`/proc/${pid}/status`))?.[1] ?? 0);
}

/** Empty for a process that has ended, or a device without that file. */
function readText(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}
