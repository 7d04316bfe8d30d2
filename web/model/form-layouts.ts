import {
  bootSettings,
  clusterSettings,
  healingSettings,
  rebalancingSettings,
} from '../../src/api/defaults.ts';
import type { InstanceSpec } from '../../src/api/generated/instance.ts';

/** One field of a designed form. A list or an object gets the generic controls of its schema. */
export interface Setting {
  readonly path: string;
  readonly label: string;
  /** Replaces the description in the schema. */
  readonly hint?: string;
  /** Shown while the field is empty. It is never written to the object. */
  readonly default?: unknown;
  /** Hidden for the other instance type, unless it has a value. */
  readonly only?: InstanceSpec['type'];
}

/** Sections by title. Fields that no section lists can be edited in the YAML. */
export type Layout = Readonly<Record<string, readonly Setting[]>>;

export function spec(path: string, label: string, value?: unknown, hint?: string): Setting {
  return { path: `spec.${path}`, label, default: value, ...(hint === undefined ? {} : { hint }) };
}

const container = (setting: Setting): Setting => ({ ...setting, only: 'container' });
const vm = (setting: Setting): Setting => ({ ...setting, only: 'virtual-machine' });

const metadata: readonly Setting[] = [
  { path: 'metadata.labels', label: 'Labels' },
  { path: 'metadata.annotations', label: 'Annotations' },
];

const boot = bootSettings({});
const needsHostAccess = 'Must be allowed under Host access in the cluster settings.';

export const instanceLayout: Layout = {
  'Profiles and devices': [
    spec('profiles', 'Profiles', ['default'], 'Applied in order. Later profiles override earlier ones.'),
    spec(
      'devices',
      'Devices',
      undefined,
      'Disks, NICs and other devices. A device replaces a profile device of the same name.',
    ),
  ],
  'Resource limits': [
    spec('resources.cpuSet', 'CPU pinning', 'Any', 'Host CPUs, such as 0-3,7.'),
    spec('resources.cpuAllowance', 'CPU allowance', '100%', 'A share (50%) or a hard limit (25ms/100ms).'),
    spec('resources.cpuPriority', 'CPU priority', 10, 'From 0 to 10.'),
    container(
      spec(
        'resources.softMemory',
        'Soft memory limit',
        'None',
        'Memory above this size, such as 1GiB, is reclaimed.',
      ),
    ),
    container(
      spec(
        'resources.swap',
        'Swap limit',
        'Unlimited',
        'Such as 1GiB; 0 disables swap. Requires a memory limit.',
      ),
    ),
    container(spec('resources.processes', 'Process limit', 'Automatic', 'Processes and threads.')),
    vm(spec('resources.hugePages', 'Huge pages', false, needsHostAccess)),
  ],
  Placement: [
    spec('placement.member', 'Member', 'Automatic', 'Changing the member moves the instance.'),
    spec('placement.clusterGroup', 'Cluster group', 'Any', 'Limits placement to the members of this group.'),
    spec('placement.placementGroup', 'Placement group', 'None', 'Spreads or packs related instances.'),
    spec(
      'placement.priority',
      'Scheduling priority',
      0,
      'Pending instances with a higher priority are placed first.',
    ),
    spec('architecture', 'Architecture', 'Same as the image', ''),
    spec('placement.memberAffinity', 'Member affinity'),
    spec('placement.affinity', 'Instance affinity'),
    spec('placement.antiAffinity', 'Instance anti-affinity'),
    spec('placement.topologySpreadConstraints', 'Topology spread constraints'),
  ],
  'Migration and failover': [
    spec('evacuation', 'Evacuation mode', 'auto', 'What happens when the member is evacuated.'),
    spec(
      'healing',
      'Healing mode',
      'auto',
      'What happens when the member fails. “recreate” may replace the root disk with a new one from the image.',
    ),
    vm(spec('migration.stateful', 'Live migration', false, 'Keeps the VM running during a move.')),
    vm(spec('migration.bandwidth', 'Migration bandwidth', 'Unlimited', 'Such as 500Mbit.')),
    vm(
      spec(
        'migration.maxPauseMilliseconds',
        'Maximum pause (ms)',
        10_000,
        'A live migration fails after a longer pause.',
      ),
    ),
    spec('standby', 'Standby copy'),
    spec('mustSurvive', 'Must survive'),
  ],
  Snapshots: [
    spec('snapshots.schedule', 'Schedule', 'None', 'A cron expression in UTC, or @hourly, @daily, @weekly.'),
    spec('snapshots.expiry', 'Expire after', 'Never', 'Such as 7d or 4w.'),
    spec('snapshots.whenStopped', 'Snapshot while stopped', false, ''),
    spec(
      'snapshots.withVolumes',
      'Include volumes',
      false,
      'Takes them at the same instant as the root disk.',
    ),
    spec('snapshots.freezeSeconds', 'Freeze limit (seconds)', 'By disk', 'A copy that needs longer is torn.'),
  ],
  'Boot and readiness': [
    spec('boot.autostart', 'Start with the host', 'If it was running', ''),
    spec('boot.restartPolicy', 'Restart policy', 'Always', 'Whether it is restarted after it exits.'),
    spec('ephemeral', 'Ephemeral', false, 'Deletes the instance when it stops.'),
    spec('expiresAt', 'Expires at', 'Never', 'Deletes the instance at this time.'),
    vm(spec('boot.firmware', 'Firmware', 'UEFI', '')),
    vm(spec('guestOS', 'Guest OS', 'From the image', 'Windows gets SATA CD drives and a local-time clock.')),
    vm(
      spec(
        'hardwareVersion',
        'Hardware version',
        undefined,
        'The root disk is /dev/vda in 1, and /dev/sda in 2.',
      ),
    ),
    spec('boot.priority', 'Boot priority', boot.priority, 'Higher priorities start first and stop last.'),
    spec(
      'boot.delaySeconds',
      'Boot delay (seconds)',
      boot.delaySeconds,
      'Wait before starting lower priorities.',
    ),
    spec(
      'boot.stopSeconds',
      'Shutdown timeout (seconds)',
      boot.stopSeconds,
      'The instance is killed after this time.',
    ),
    spec('readiness.port', 'Readiness port', 'None', 'The instance is ready once this TCP port is open.'),
    vm(spec('statefulStop', 'Stateful stop', false, 'Saves the memory to disk when the VM stops.')),
    spec(
      'rebuildOnImageUpdate',
      'Rebuild on image update',
      false,
      'Erases the root disk whenever the image changes.',
    ),
    spec('readiness.command', 'Readiness command'),
    container(spec('application', 'Application container')),
  ],
  Security: [
    spec('security.protectedFromDeletion', 'Deletion protection', false, ''),
    spec('security.protectedFromStart', 'Start protection', false, ''),
    container(spec('security.nesting', 'Nesting', false, needsHostAccess)),
    container(
      spec(
        'security.privileged',
        'Privileged',
        false,
        `Root in the container is root on the host. ${needsHostAccess}`,
      ),
    ),
    container(
      spec(
        'security.idmapSize',
        'ID map size',
        65_536,
        'Number of UIDs and GIDs. Fixed when the root disk is created.',
      ),
    ),
    container(spec('security.interceptMknod', 'Intercept mknod', false, 'Allows harmless device nodes.')),
    container(
      spec('security.interceptSetxattr', 'Intercept setxattr', false, 'Allows opaque overlay directories.'),
    ),
    container(spec('security.guestSocket', 'Guest socket', false, 'Provides /dev/lxd/sock.')),
    vm(spec('security.secureBoot', 'Secure Boot', false, '')),
  ],
  Kernel: [
    container(spec('linux.sysctl', 'Sysctls')),
    container(spec('linux.kernelModules', 'Kernel modules', undefined, needsHostAccess)),
    container(spec('raw.idmap', 'Host IDs', undefined, `Such as “both 1000 1000”. ${needsHostAccess}`)),
    container(spec('raw.lxc', 'LXC configuration', undefined, needsHostAccess)),
  ],
  'Cloud-init': [
    spec('cloudInit.userData', 'User data', undefined, 'Usually starts with #cloud-config.'),
    spec('cloudInit.vendorData', 'Vendor data', undefined, 'User data takes precedence.'),
    spec(
      'cloudInit.networkConfig',
      'Network config',
      undefined,
      'If empty, the image’s configuration or DHCP is used.',
    ),
  ],
  'Labels and environment': [
    ...metadata,
    spec(
      'config',
      'Config keys',
      undefined,
      'environment.NAME sets an environment variable. user.NAME is free-form.',
    ),
  ],
};

const cluster = clusterSettings(undefined);
const healing = healingSettings(undefined);
const rebalancing = rebalancingSettings();

export const clusterLayout: Layout = {
  Membership: [
    spec('maxVoters', 'Database voters', cluster.maxVoters, '3 voters tolerate one failure, 5 tolerate two.'),
    spec('maxStandby', 'Database stand-bys', cluster.maxStandby, 'Non-voting replicas, from 0 to 5.'),
    spec(
      'offlineThresholdSeconds',
      'Offline threshold (seconds)',
      cluster.offlineThresholdSeconds,
      'Time without a heartbeat. At least 11.',
    ),
    spec('joinTokenExpiry', 'Join token expiry', cluster.joinTokenExpiry, 'Such as 30M, 3H or 1d.'),
  ],
  Healing: [
    spec(
      'healingThresholdSeconds',
      'Healing threshold (seconds)',
      cluster.healingThresholdSeconds,
      'Time without a heartbeat before failover. 0 disables healing.',
    ),
    spec(
      'healing.requireFencing',
      'Require fencing',
      healing.requireFencing,
      'Fail over only after a watchdog, a fence device or an operator confirms that the member is off.',
    ),
    spec(
      'healing.maxMembers',
      'Concurrent members',
      healing.maxMembers,
      'Members that are fenced at the same time.',
    ),
    spec(
      'healing.maxInstances',
      'Concurrent instances',
      healing.maxInstances,
      'Instances that fail over at the same time.',
    ),
  ],
  Images: [
    spec(
      'imagesMinimalReplica',
      'Image replicas',
      cluster.imagesMinimalReplica,
      'Members that store each image; -1 for all.',
    ),
    spec(
      'imagesAutoUpdateHours',
      'Update interval (hours)',
      cluster.imagesAutoUpdateHours,
      '0 disables automatic updates.',
    ),
    spec(
      'imagesCacheExpiryDays',
      'Cache expiry (days)',
      cluster.imagesCacheExpiryDays,
      'Unused cached images are deleted after this time; 0 keeps them.',
    ),
  ],
  'Scheduling and rebalancing': [
    spec(
      'rebalancing.enabled',
      'Automatic rebalancing',
      rebalancing.enabled,
      'Moves instances off busy members. A move can restart the instance.',
    ),
    spec(
      'rebalancing.thresholdPercent',
      'Imbalance threshold (%)',
      rebalancing.thresholdPercent,
      'Load difference between two members that triggers a move.',
    ),
    spec(
      'rebalancing.holdSeconds',
      'Imbalance duration (seconds)',
      rebalancing.holdSeconds,
      'How long the difference must last.',
    ),
    spec(
      'rebalancing.minimumGainPercent',
      'Minimum gain (%)',
      rebalancing.minimumGainPercent,
      'How much a move must reduce the difference.',
    ),
    spec(
      'rebalancing.cooldownSeconds',
      'Cooldown (seconds)',
      rebalancing.cooldownSeconds,
      'Time before the same instance can move again.',
    ),
    spec(
      'rebalancing.maxMoves',
      'Moves per round',
      rebalancing.maxMoves,
      'Instances that move in one round.',
    ),
    spec('placement', 'Placement'),
    spec('cpuBaselines', 'CPU baselines'),
  ],
  Networking: [
    spec('zonePort', 'DNS zone port', cluster.zonePort, 'The port on which members serve network zones.'),
    spec('virtualAddress', 'Virtual API address'),
    spec('proxy', 'HTTP proxy'),
    spec('ovn', 'OVN'),
  ],
  Security: [
    spec('oidc', 'OpenID Connect'),
    spec('acme', 'ACME certificate'),
    spec('hostAccess', 'Host access'),
    spec('gitServers', 'Private Git servers'),
  ],
  'Labels and annotations': metadata,
};
