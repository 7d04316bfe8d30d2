import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { compareText } from '../../../base/compare-text.ts';

export interface CephConfig {
  readonly directory: string;
  readonly fsid: string;
  /** The IP addresses of the monitors. */
  readonly monitors: readonly string[];
  /** This host's name in the CRUSH map. */
  readonly host: string;
  readonly publicAddress: string;
  readonly clusterAddress: string;
  readonly options: Readonly<Record<string, string>>;
}

const unusedModules = [
  ...[
    'influx',
    'insights',
    'localpool',
    'mirroring',
    'nfs',
    'osd_perf_query',
    'osd_support',
    'restful',
    'selftest',
  ],
  ...['snap_schedule', 'stats', 'telegraf', 'test_orchestrator', 'zabbix'],
];

export function configFileOf(directory: string): string {
  return join(directory, 'ceph.conf');
}

export function formatMonitorAddress(ip: string): string {
  const host = isIPv6(ip) ? `[${ip}]` : ip;
  return `[v2:${host}:3300,v1:${host}:6789]`;
}

export function formatConfig(config: CephConfig): string {
  const { directory, fsid, monitors, host, publicAddress, clusterAddress, options } = config;
  const isV6 = isIPv6(publicAddress);
  const global = {
    auth_allow_insecure_global_id_reclaim: 'false',
    mon_allow_pool_delete: 'true',
    // The Redundant condition reports single-copy pools, so Ceph's warning would only hide other problems.
    mon_allow_pool_size_one: 'true',
    mon_warn_on_pool_no_redundancy: 'false',
    // Automatic repair is safe, because BlueStore's checksums identify the correct copy.
    osd_scrub_auto_repair: 'true',
    mon_cluster_log_to_file: 'false',
    // Warn at 10% free space: the monitor shares its disk with the host, and Ceph's default of 30% assumes a dedicated disk.
    mon_data_avail_warn: '10',
    mgr_initial_modules: 'iostat',
    // A manager loads every module that is not listed here, even if unused, at a cost of a second and 10 MB each.
    mgr_disabled_modules: unusedModules.join(),
    ms_bind_ipv4: String(!isV6),
    ms_bind_ipv6: String(isV6),
    fsid,
    mon_host: monitors.map(formatMonitorAddress).join(' '),
    run_dir: join(directory, 'run'),
    crash_dir: join(directory, 'crash'),
    log_file: join(directory, 'run', '$name.log'),
  };
  const sections = {
    global,
    // The options do not apply to clients, where a mistake would affect all pools at once instead of one daemon.
    mon: options,
    mgr: { ...options, public_addr: publicAddress },
    mds: { ...options, public_addr: publicAddress },
    osd: {
      ...options,
      public_addr: publicAddress,
      cluster_addr: clusterAddress,
      crush_location: `root=default host=${host}`,
    },
    client: { keyring: join(directory, 'admin.keyring'), log_file: '""', admin_socket: '""' },
  };
  const lines = Object.entries(sections).flatMap(([name, settings]) => [
    `[${name}]`,
    ...Object.entries(settings)
      .toSorted(([a], [b]) => compareText(a, b))
      .map(([key, value]) => `${key} = ${value}`),
  ]);
  return `# Written by Muster. Options go into spec.config of the CephCluster.\n${lines.join('\n')}\n`;
}

export function formatKeyring(name: string, key: string, services: readonly string[] = []): string {
  return `[${name}]\nkey = ${key}\n${services.map((service) => `caps ${service} = "allow *"\n`).join('')}`;
}

/** A pool on the managed Ceph uses this member's own configuration file. */
export function withManagedConfig<T extends { readonly managed?: boolean | undefined }>(
  settings: T | undefined,
  configFile: string | undefined,
): T | undefined {
  return settings?.managed === true && configFile !== undefined ? { ...settings, configFile } : settings;
}
