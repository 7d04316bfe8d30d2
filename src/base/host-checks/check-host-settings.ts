import type { ShutdownUnitState } from '../shutdown-unit.ts';
import type { HostCheck } from './host-check.ts';

export interface HostSettings {
  /** The sysctls that exist and are readable. */
  readonly sysctls: ReadonlyMap<string, number>;
  readonly missingModules: readonly string[];
  readonly kernel: string;
  readonly shutdownUnit: ShutdownUnitState;
  readonly lxcfs: { readonly directory: string; readonly isRunning: boolean };
}

interface CheckedModule {
  readonly name: string;
  /** A path that exists once the module is loaded or built in, where there is a reliable one. */
  readonly evidence?: string;
  /** The feature that needs the kernel module. Absent if every host needs the module. */
  readonly onlyFor?: string;
}

export const checkedModules: readonly CheckedModule[] = [
  ...['veth', 'bridge', 'nf_tables', 'nf_nat', 'tun', 'fuse', 'loop'].map((name) => ({ name })),
  { name: 'br_netfilter', evidence: '/proc/sys/net/bridge', onlyFor: 'ACLs on bridges' },
  { name: 'tpm_vtpm_proxy', evidence: '/dev/vtpmx', onlyFor: 'TPMs in containers' },
];

/**
 * The minimum of each sysctl for a given number of instances. The package sets much higher values (`packaging/sysctl.conf`),
 * but a host gets a warning only below these.
 */
const minimums: Readonly<Record<string, (instanceCount: number) => number>> = {
  'fs.inotify.max_user_instances': (count) => Math.max(1_024, 10 * count),
  'fs.inotify.max_user_watches': (count) => Math.max(8_192, 200 * count),
  'fs.inotify.max_queued_events': () => 16_384,
  'kernel.keys.maxkeys': (count) => Math.max(200, count),
  'kernel.keys.maxbytes': (count) => Math.max(20_000, 100 * count),
  'fs.aio-max-nr': () => 65_536,
  'vm.max_map_count': () => 65_530,
};

const ubuntuRestrictions = [
  'kernel.apparmor_restrict_unprivileged_userns',
  'kernel.apparmor_restrict_unprivileged_unconfined',
];

export const checkedSysctls: readonly string[] = [
  ...Object.keys(minimums),
  ...ubuntuRestrictions,
  'kernel.modules_disabled',
];

/** Leaves out the checks that do not apply to this host. */
export function checkHostSettings(settings: HostSettings, instanceCount: number): readonly HostCheck[] {
  return [
    checkSysctls(settings, instanceCount),
    checkModules(settings),
    ...checkUserNamespaces(settings),
    ...checkShutdownUnit(settings),
    checkLxcfs(settings),
  ];
}

function checkSysctls({ sysctls }: HostSettings, instanceCount: number): HostCheck {
  const type = 'SysctlsSufficient';
  const low = Object.entries(minimums)
    .filter(([name, minimum]) => (sysctls.get(name) ?? Infinity) < minimum(instanceCount))
    .map(([name]) => `${name} = ${sysctls.get(name) ?? 0}`);
  return low.length === 0
    ? {
        type,
        isMet: true,
        reason: 'Sufficient',
        message: 'the inotify and other shared limits are high enough',
      }
    : { type, isMet: false, reason: 'TooLow', message: `too low for containers: ${low.join(', ')}` };
}

function checkModules({ missingModules, kernel }: HostSettings): HostCheck {
  const type = 'KernelModulesAvailable';
  const missing = checkedModules.filter(({ name }) => missingModules.includes(name));
  if (missing.length === 0)
    return {
      type,
      isMet: true,
      reason: 'Available',
      message: 'the kernel has the modules that instances need',
    };
  const names = missing.map(({ name, onlyFor }) =>
    onlyFor === undefined ? name : `${name} (only for ${onlyFor})`,
  );
  const message = `kernel ${kernel} cannot load ${names.join(', ')}`;
  return missing.some(({ onlyFor }) => onlyFor === undefined)
    ? { type, isMet: false, reason: 'Missing', message }
    : {
        type,
        isMet: true,
        reason: 'OptionalMissing',
        message: `the required ones are available; ${message}`,
      };
}

function checkUserNamespaces({ sysctls }: HostSettings): readonly HostCheck[] {
  const type = 'UserNamespacesUnrestricted';
  if (!ubuntuRestrictions.some((name) => sysctls.has(name))) return [];
  const enabled = ubuntuRestrictions.filter((name) => (sysctls.get(name) ?? 0) !== 0);
  if (enabled.length === 0)
    return [{ type, isMet: true, reason: 'Unrestricted', message: 'user namespaces are not restricted' }];
  const message = `programs inside containers may be denied user namespaces by ${enabled.join(' and ')}`;
  return [{ type, isMet: false, reason: 'RestrictedByAppArmor', message }];
}

function checkShutdownUnit({ shutdownUnit }: HostSettings): readonly HostCheck[] {
  const type = 'ShutdownUnitActive';
  if (shutdownUnit === 'absent') return [];
  if (shutdownUnit === 'active')
    return [
      {
        type,
        isMet: true,
        reason: 'Active',
        message: 'muster-shutdown.service stops the instances at shutdown',
      },
    ];
  const message = 'muster-shutdown.service is not active, so a shutdown may kill the instances';
  return [{ type, isMet: false, reason: 'Inactive', message }];
}

function checkLxcfs({ lxcfs: { directory, isRunning } }: HostSettings): HostCheck {
  const type = 'LxcfsRunning';
  if (isRunning) return { type, isMet: true, reason: 'Running', message: `lxcfs answers at ${directory}` };
  const message = `lxcfs does not answer at ${directory}: containers start without it, and free and uptime in them show the host`;
  return { type, isMet: false, reason: 'NotRunning', message };
}
