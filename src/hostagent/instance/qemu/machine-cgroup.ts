import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { mebibyte } from '../../../base/sizes.ts';
import { isHostError } from '../../exec/host-error.ts';
import { readText } from '../../exec/read-text.ts';
import type { InstanceLimits } from '../driver.ts';
import type { CgroupSetting } from '../../cgroup/cgroup-files.ts';
import { parseCgroupDirectories } from '../../cgroup/cgroup-places.ts';
import { limitsToCgroupSettings, type CgroupHostFacts } from '../backend/limits-to-cgroup-settings.ts';
import { sizeOf } from './machine-shape.ts';
import type { MachineTools } from './machine-tools.ts';

// QEMU's own memory: translated code, the screen, buffers, and page tables that grow with the guest.
const overheadMib = 512;
const overheadShare = 1 / 64;
const leavingMs = 5_000;
const leavingCheckMs = 20;

/** Creates a cgroup in each hierarchy, where liblxc would, so that the combined limits of all instances also apply to VMs. */
export async function makeCgroup(path: string): Promise<readonly string[]> {
  const ofInit = await readText('/proc/1/cgroup');
  const wanted = ofInit.replaceAll(/(?<=^\d+:[^:]*:).*$/gm, (own) =>
    join(own.replace(/init\.scope$/, ''), path),
  );
  const places = parseCgroupDirectories(await readText('/proc/self/mountinfo'), wanted, path);
  for (const place of places) {
    let parent = place.slice(0, -path.length);
    for (const name of path.split('/')) parent = await makeBelow(parent, name);
  }
  return places;
}

async function makeBelow(parent: string, name: string): Promise<string> {
  const own = join(parent, name);
  await mkdir(own, { recursive: true });
  const controllers =
    (await readText(join(parent, 'cgroup.controllers'))).match(/\b(cpu|cpuset|io|memory|pids)\b/g) ?? [];
  // Errors are ignored: a controller that cannot be enabled is reported by the limit that needs it.
  for (const controller of controllers)
    await writeFile(join(parent, 'cgroup.subtree_control'), `+${controller}`).catch(() => undefined);
  if (controllers.length > 0) return own;
  // In cgroup v1, a new cpuset has no CPUs, and accepts no process until it gets some.
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    if ((await readText(join(own, file))) === '\n')
      await writeFile(join(own, file), await readText(join(parent, file)));
  }
  // liblxc expects a container's cpuset to inherit them. It takes this flag to mean that the cpuset is ready, so it comes last.
  if (existsSync(join(own, 'cpuset.cpus'))) await writeFile(join(own, 'cgroup.clone_children'), '1');
  return own;
}

/**
 * Retries while the cgroup is busy: an exiting supervisor releases its lock, then its jail's mounts, and only
 * then its cgroup.
 */
export async function removeMachineCgroup(
  { cgroup, clock }: MachineTools,
  name: string,
  made: readonly string[],
): Promise<void> {
  const untilMs = clock.monotonicMs() + leavingMs;
  for (;;) {
    try {
      await cgroup.remove(
        name,
        made.map((place) => dirname(place)),
      );
      return;
    } catch (error) {
      if (!isHostError(error, 'Busy') || clock.monotonicMs() > untilMs) throw error;
      await clock.sleep(leavingCheckMs);
    }
  }
}

/** Returns the cgroup limits for QEMU. QEMU itself enforces the CPU count and the disk's I/O rates. */
export function buildVmCgroupSettings(
  limits: InstanceLimits,
  host: CgroupHostFacts,
): readonly CgroupSetting[] {
  const { cpuCount: _cpus, diskRead: _read, diskWrite: _write, ...others } = limits;
  const memoryBytes = Math.ceil(sizeOf(limits).memoryMib * (1 + overheadShare) + overheadMib) * mebibyte;
  return limitsToCgroupSettings({ ...others, memoryBytes }, host);
}
