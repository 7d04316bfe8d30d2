import { readlink } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { buildBusyboxMachine } from '../../scripts/build-machine-image.ts';
import { findProcessesIn } from '../../scripts/lab/processes.ts';
import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { findFamily, sampleProcesses } from '../kit/sample-processes.ts';
import type { MusterSystem } from '../systems/muster-system.ts';
import { namesOf, timeoutMs, time } from '../systems/system.ts';

const launch = { image: 'guest', pool: 'btrfs', member: 'n1' } as const;
const machine = { type: 'virtual-machine', resources: { memory: '256MiB' } } as const;
const retryMs = 50;

export async function measureMachines(
  muster: MusterSystem,
  directory: string,
  isQuick: boolean,
): Promise<string> {
  const file = path.join(directory, 'guest.qcow2');
  await buildBusyboxMachine(file);
  await muster.addImage(launch.image, file, machine.type);
  const names = namesOf('machine', isQuick ? 1 : 3);
  const times = { running: [] as number[], agent: [] as number[], stop: [] as number[] };
  for (const name of names) {
    const runningMs = await time(() => muster.launch(name, launch, machine));
    times.running.push(runningMs);
    times.agent.push(runningMs + (await time(() => waitForAgent(muster, name))));
    await muster.waitForAddress(name);
  }
  const own = await sampleProgram(muster, 'muster-vm');
  const qemu = await sampleProgram(muster, 'qemu-system-x86_64');
  for (const name of names) {
    times.stop.push(await time(() => muster.stop(name)));
    await muster.delete(name);
  }
  const figures = {
    'launch until QEMU runs, ms': medianOf(times.running),
    'launch until the agent has run a program, ms': medianOf(times.agent),
    'clean stop, ms': medianOf(times.stop),
    'own processes (`muster-vm`) for each, PSS kB': own.pssBytes / names.length / 1e3,
    'the same, RSS kB': own.rssBytes / names.length / 1e3,
    'QEMU with its guest, PSS MB': qemu.pssBytes / names.length / 1e6,
  };
  const accelerator = await muster.readAccelerator(launch.member);
  const lxd = accelerator === 'kvm' ? 'not measured: the guest lacks its agent' : 'needs /dev/kvm';
  const rows = Object.entries(figures).map(([what, figure]) => [what, formatFigure(figure), lxd]);
  return `${names.length} virtual machines, one after the other: busybox on Debian's kernel under UEFI, with one CPU and 256MiB. Times are medians.
musterd's own memory for a VM is not counted.

${formatMarkdownTable(['', `Muster (${accelerator})`, 'LXD'], rows)}`;
}

/** Each try waits some seconds for the agent by itself. */
async function waitForAgent(muster: MusterSystem, name: string): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs);
  for (;;) {
    try {
      await muster.exec(name);
      return;
    } catch (error) {
      if (signal.aborted) throw error;
      await delay(retryMs);
    }
  }
}

/** A jail has a network of its own, so what is in it is found by descent. */
async function sampleProgram({ members }: MusterSystem, program: string) {
  const onHosts = await Promise.all(members.map(({ namespace }) => findProcessesIn(namespace)));
  const families = await Promise.all(onHosts.flat().map(({ pid }) => findFamily(pid)));
  const pids: number[] = [];
  for (const pid of new Set(families.flat())) {
    if (path.basename(await readlink(`/proc/${pid}/exe`).catch(() => '')) === program) pids.push(pid);
  }
  if (pids.length === 0) throw new Error(`no ${program} runs on any member`);
  return sampleProcesses(pids);
}
