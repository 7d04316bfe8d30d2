import type { ResolvedDevice } from '../../device/driver.ts';
import type { CloudSeed } from '../driver.ts';

/** The files that cloud-init's NoCloud data source reads. */
export const seedFileNames = ['meta-data', 'user-data', 'vendor-data', 'network-config'] as const;

export interface SeedSources {
  /** From `spec.cloudInit`; see `buildCloudSeed`. */
  readonly requested: CloudSeed | undefined;
  /** What the image, or its templates, put into the seed directory of the disk. */
  readonly onDisk: CloudSeed;
  readonly defaults: CloudSeed;
}

/**
 * Returns the files to mount over the seed directory, or none if the disk's own seed is complete. Each file comes from the
 * spec, else from the disk, else from the defaults.
 */
export function planSeed({ requested, onDisk, defaults }: SeedSources): CloudSeed {
  if (requested === undefined && Object.keys(defaults).every((name) => name in onDisk)) return {};
  const own = requested?.['meta-data'];
  const theirs = onDisk['meta-data'];
  return {
    ...defaults,
    ...onDisk,
    ...requested,
    ...(own === undefined || theirs === undefined
      ? {}
      : { 'meta-data': mergeMetaData(own.toString(), theirs.toString()) }),
  };
}

/** Keeps Muster's instance ID. cloud-init may have seen the image's instance ID before, and would then ignore the user's data. */
function mergeMetaData(own: string, theirs: string): string {
  // A flow mapping, such as JSON, cannot be continued by further lines.
  if (theirs.trimStart().startsWith('{')) return own;
  const kept = theirs.split('\n').filter((line) => !/^(?:instance-id\s*:|---|\.\.\.)/.test(line));
  const isReplaced = (line: string): boolean =>
    line.startsWith('local-hostname:') && kept.some((other) => other.startsWith('local-hostname:'));
  return [...own.split('\n').filter((line) => line !== '' && !isReplaced(line)), ...kept].join('\n');
}

/** The host configures these NICs, and a DHCP client would remove their addresses. */
const staticNetworkTypes: readonly string[] = ['ipvlan', 'routed'];

/**
 * DHCP on each NIC, matched by name. cloud-init's fallback matches by MAC address, which netplan renders as
 * `PermanentMACAddress=`, and a veth has no permanent address.
 */
export function buildNetworkConfig(devices: readonly ResolvedDevice[]): string {
  const nics = devices.filter((device) => device.type === 'nic');
  const dynamic = nics.filter(({ network }) => !staticNetworkTypes.includes(network.spec.type));
  if (nics.length > 0 && dynamic.length === 0) return 'config: disabled\n';
  // A NIC that is attached later is usually eth0, and cloud-init configures the network only once.
  const names = nics.length === 0 ? ['eth0'] : dynamic.map(({ spec }) => spec.name).toSorted();
  const entries = names.map(
    (name) => `  - type: physical\n    name: ${JSON.stringify(name)}\n    subnets: [{ type: dhcp }]\n`,
  );
  return `version: 1\nconfig:\n${entries.join('')}`;
}
