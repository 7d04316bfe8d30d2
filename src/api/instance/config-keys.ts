/** The key prefixes allowed in the `config` of an Instance or Profile. The schemas in crds/ enforce them in the API. */
export const instanceConfigPrefixes: readonly string[] = ['environment.', 'user.'];

const environmentPrefix = 'environment.';
const variableName = /^[A-Za-z_][A-Za-z0-9_.-]*$/;

/** LXD's older keys for the fields of `cloudInit`. */
export const olderCloudInitKeys = {
  networkConfig: 'user.network-config',
  userData: 'user.user-data',
  vendorData: 'user.vendor-data',
} as const;

/** Returns one message for each unsupported or invalid config entry. */
export function findConfigProblems(
  config: Readonly<Record<string, string>>,
  prefixes: readonly string[],
): readonly string[] {
  return Object.keys(config)
    .toSorted()
    .flatMap((key) => findConfigEntryProblem([key, config[key]], prefixes) ?? []);
}

/**
 * Returns why the entry is unsupported or invalid, or undefined. For an LXD key that became a field, the message names the
 * field.
 */
export function findConfigEntryProblem(
  [key, value]: readonly [key: string, value: unknown],
  prefixes: readonly string[],
): string | undefined {
  const prefix = prefixes.find((known) => key.startsWith(known) && key.length > known.length);
  if (prefix === undefined) {
    const field = key.startsWith('linux.sysctl.') ? 'spec.linux.sysctl' : fieldOfConfigKey.get(key);
    if (field !== undefined) return `the config key "${key}" is not supported; use the field ${field}`;
    const known = prefixes.map((each) => `"${each}"`).join(' or ');
    return `the config key "${key}" is not supported by this release; keys begin with ${known}`;
  }
  if (prefix !== environmentPrefix) return undefined;
  if (!variableName.test(key.slice(prefix.length)))
    return `the config key "${key}" is not a valid environment variable name: use letters, digits, underscores, dots and dashes, and begin with a letter or an underscore`;
  const isOneLine = typeof value !== 'string' || !/[\n\r\0]/.test(value);
  return isOneLine ? undefined : `the value of "${key}" must be a single line`;
}

/** The LXD config keys that became fields of Instances and Profiles. */
export const fieldOfConfigKey: ReadonlyMap<string, string> = new Map([
  ['boot.autorestart', 'spec.boot.restartPolicy'],
  ['boot.autostart', 'spec.boot.autostart'],
  ['boot.autostart.delay', 'spec.boot.delaySeconds'],
  ['boot.autostart.priority', 'spec.boot.priority'],
  ['boot.host_shutdown_timeout', 'spec.boot.stopSeconds'],
  ['cloud-init.network-config', 'spec.cloudInit.networkConfig'],
  ['cloud-init.user-data', 'spec.cloudInit.userData'],
  ['cloud-init.vendor-data', 'spec.cloudInit.vendorData'],
  ['cluster.evacuate', 'spec.evacuation'],
  ['hardware.os', 'spec.guestOS of an Instance'],
  ['hardware.version', 'spec.hardwareVersion of an Instance'],
  ['limits.cpu', 'spec.resources.cpus or spec.resources.cpuSet'],
  ['limits.cpu.allowance', 'spec.resources.cpuAllowance'],
  ['limits.cpu.priority', 'spec.resources.cpuPriority'],
  ['limits.memory', 'spec.resources.memory'],
  ['limits.memory.enforce', 'spec.resources.softMemory'],
  ['limits.memory.hugepages', 'spec.resources.hugePages'],
  ['limits.memory.swap', 'spec.resources.swap'],
  ['limits.processes', 'spec.resources.processes'],
  ['linux.kernel_modules', 'spec.linux.kernelModules'],
  ['migration.stateful', 'spec.migration.stateful'],
  ['oci.cwd', 'spec.application.workingDir of an Instance'],
  ['oci.entrypoint', 'spec.application.command of an Instance'],
  ['oci.gid', 'spec.application.group of an Instance'],
  ['oci.uid', 'spec.application.user of an Instance'],
  ['placement.group', 'spec.placement.placementGroup'],
  ['raw.idmap', 'spec.raw.idmap'],
  ['raw.lxc', 'spec.raw.lxc'],
  ['security.csm', 'spec.boot.firmware'],
  ['security.devlxd', 'spec.security.guestSocket'],
  ['security.guestapi', 'spec.security.guestSocket'],
  ['security.idmap.size', 'spec.security.idmapSize'],
  ['security.nesting', 'spec.security.nesting'],
  ['security.privileged', 'spec.security.privileged'],
  ['security.protection.delete', 'spec.security.protectedFromDeletion'],
  ['security.protection.start', 'spec.security.protectedFromStart'],
  ['security.secureboot', 'spec.security.secureBoot'],
  ['security.syscalls.intercept.mknod', 'spec.security.interceptMknod'],
  ['security.syscalls.intercept.setxattr', 'spec.security.interceptSetxattr'],
  ['snapshots.expiry', 'spec.snapshots.expiry'],
  ['snapshots.schedule', 'spec.snapshots.schedule'],
]);
