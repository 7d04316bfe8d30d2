import { readFile } from 'node:fs/promises';
import { release } from 'node:os';
import { isAccessible } from '../is-accessible.ts';
import { isLxcfsRunning, type RunProgram } from '../lxcfs.ts';
import { readShutdownUnitState } from '../shutdown-unit.ts';
import { checkedModules, checkedSysctls, type HostSettings } from './check-host-settings.ts';

const modprobeTimeoutMs = 10_000;

/** Reads the host settings that the checks need. Changes nothing, and loads no kernel module. */
export async function readHostSettings(
  dataDir: string,
  lxcfsDirectory: string,
  run: RunProgram,
): Promise<HostSettings> {
  const sysctls = new Map<string, number>();
  for (const name of checkedSysctls) {
    const text = await readFile(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').catch(() => undefined);
    if (text !== undefined) sysctls.set(name, Number(text));
  }
  const isLocked = sysctls.get('kernel.modules_disabled') === 1;
  const missingModules: string[] = [];
  // Without module support, everything that the kernel has is built in, and most of that leaves no trace in /sys/module.
  const isModular = await isAccessible('/proc/modules');
  for (const { name, evidence } of checkedModules) {
    if (await isAccessible(evidence ?? `/sys/module/${name}`)) continue;
    const isAvailable = isModular ? await canLoad(run, name, isLocked) : evidence === undefined;
    if (!isAvailable) missingModules.push(name);
  }
  return {
    sysctls,
    missingModules,
    kernel: release(),
    shutdownUnit: await readShutdownUnitState(dataDir),
    lxcfs: { directory: lxcfsDirectory, isRunning: await isLxcfsRunning(lxcfsDirectory, run) },
  };
}

async function canLoad(run: RunProgram, name: string, isLocked: boolean): Promise<boolean> {
  try {
    // modprobe prints nothing for a built-in module, and prints the command for a module that modprobe.d replaces by
    // one.
    const steps = await run('modprobe', ['--dry-run', '--verbose', name], modprobeTimeoutMs);
    return isLocked ? steps.trim() === '' : !/^install \S*\b(true|false)\s*$/m.test(steps);
  } catch {
    return false;
  }
}
