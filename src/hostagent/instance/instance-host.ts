import { readFile } from 'node:fs/promises';
import { constants } from 'node:fs';
import { isAccessible } from '../../base/is-accessible.ts';
import { type IdMap, parseIdMap } from '../exec/id-map.ts';
import { type CombinedInstanceLimits, readCombinedLimits } from '../cgroup/host-share.ts';

/** The host facts and paths that the generated configuration needs. */
export interface InstanceHost {
  readonly idMap: IdMap;
  readonly cgroups: CgroupControllers;
  /** The present CPUs, such as `0-7`. */
  readonly cpus: string;
  /** The CPUs that cgroups may be pinned to, which are fewer inside a container. */
  readonly allowedCpus?: string;
  /** The CPUs that the kernel option `isolcpus` reserves. */
  readonly isolatedCpus?: string;
  readonly share: CombinedInstanceLimits;
  /** Absent where the kernel has no AppArmor, or `apparmor_parser` is not installed. */
  readonly appArmor?: AppArmorSupport;
  readonly seccompProfile?: string;
}

export interface AppArmorSupport {
  /** Whether a profile can be stacked on a policy namespace. */
  readonly canStack: boolean;
  /** Whether the parser is version 4 or later, which has rules for user namespaces. */
  readonly hasVersion4: boolean;
}

export const appArmorDirectory = '/sys/kernel/security/apparmor';

/** The cgroup version of each controller. Absent if the kernel does not offer that controller. */
export interface CgroupControllers {
  readonly cpu?: 'v1' | 'v2';
  readonly cpuset?: 'v1' | 'v2';
  /** `blkio` in cgroup v1. */
  readonly io?: 'v1' | 'v2';
  readonly memory?: 'v1' | 'v2';
  readonly pids?: 'v1' | 'v2';
}

const seccompProfile = '/usr/share/lxc/config/common.seccomp';

/** Detects, once, the host features that containers depend on. */
export async function readInstanceHost(): Promise<InstanceHost> {
  const [subuid, subgid, mounts, unified, appArmor, cpus] = await Promise.all([
    readText('/etc/subuid'),
    readText('/etc/subgid'),
    readText('/proc/mounts'),
    readText('/sys/fs/cgroup/cgroup.controllers'),
    readAppArmor(),
    readText('/sys/devices/system/cpu/online'),
  ]);
  const hasProfile = await isAccessible(seccompProfile, constants.R_OK);
  return {
    idMap: parseIdMap(subuid, subgid),
    cpus: cpus.trim(),
    allowedCpus:
      (await readText('/sys/fs/cgroup/cpuset.cpus.effective')) ||
      (await readText('/sys/fs/cgroup/cpuset/cpuset.effective_cpus')) ||
      cpus,
    isolatedCpus: await readText('/sys/devices/system/cpu/isolated'),
    share: await readCombinedLimits(),
    cgroups: parseCgroupControllers(mounts, unified),
    ...(appArmor && { appArmor }),
    ...(hasProfile ? { seccompProfile } : {}),
  };
}

async function readAppArmor(): Promise<AppArmorSupport | undefined> {
  const isEnabled = (await readText('/sys/module/apparmor/parameters/enabled')).trim() === 'Y';
  if (!isEnabled || !(await isAccessible('/sbin/apparmor_parser', constants.X_OK))) return undefined;
  const isYes = async (file: string): Promise<boolean> =>
    (await readText(`${appArmorDirectory}/${file}`)).trim() === 'yes';
  return {
    canStack: (await isYes('features/domain/stack')) && !(await isYes('.ns_stacked')),
    hasVersion4: await isAccessible('/etc/apparmor.d/abi/4.0'),
  };
}

/** A controller is either in a hierarchy of its own (v1) or in the unified one (v2), never in both. */
export function parseCgroupControllers(mounts: string, unifiedControllers: string): CgroupControllers {
  const legacy = mounts
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, , type]) => type === 'cgroup')
    .flatMap(([, , , options = '']) => options.split(','));
  const unified = unifiedControllers.trim().split(/\s+/);
  const find = (name: string): 'v1' | 'v2' | undefined => {
    if (legacy.includes(name)) return 'v1';
    return unified.includes(name) ? 'v2' : undefined;
  };
  const cpu = find('cpu');
  const cpuset = find('cpuset');
  const io = find('blkio') ?? find('io');
  const memory = find('memory');
  const pids = find('pids');
  return {
    ...(cpu === undefined ? {} : { cpu }),
    ...(cpuset === undefined ? {} : { cpuset }),
    ...(io === undefined ? {} : { io }),
    ...(memory === undefined ? {} : { memory }),
    ...(pids === undefined ? {} : { pids }),
  };
}

async function readText(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch {
    return ''; // the file does not exist on hosts without that feature
  }
}
