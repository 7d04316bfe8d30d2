import { chmod, mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** The agent's directories and socket, below the member's data directory. */
export type HostAgentPaths = Readonly<ReturnType<typeof buildHostAgentPaths>>;

export function buildHostAgentPaths(dataDir: string) {
  const place = (name: string): string => join(dataDir, name);
  return {
    bgp: place('bgp'),
    ceph: place('ceph'),
    git: place('git'),
    /** The record of all directories that have ever been granted: see `host-paths.ts`. */
    grants: place('grants'),
    images: place('images'),
    imports: place('import'),
    instances: place('instances'),
    machines: place('machines'),
    networks: place('networks'),
    ovn: place('ovn'),
    pools: place('pools'),
    ports: place('ports'),
    pulls: place('pulls'),
    records: place('records'),
    restic: place('restic'),
    /** The socket for sessions. Its path must not be longer than in earlier releases. */
    sessions: place('shells.sock'),
    virtualAddress: place('virtual-address'),
    wireGuard: place('wireguard'),
    zones: place('zones'),
  };
}

const { imports: _peoples, ...own } = buildHostAgentPaths('');
/** The entries that the agent itself creates in the data directory, for code that clears or takes over that directory. */
export const hostDirectories: readonly string[] = Object.values(own);

export async function createAgentDirectories(dataDir: string): Promise<HostAgentPaths> {
  const places = buildHostAgentPaths(dataDir);
  await mkdir(dataDir, { recursive: true, mode: 0o711 });
  // Containers must traverse the directory to reach their root file systems, and dnsmasq, which drops root, to
  // reach its files. Other users cannot list it, and secrets in it have their own restrictive modes.
  await chmod(dataDir, ((await stat(dataDir)).mode & 0o777) | 0o011);
  const ownPlaces = [
    places.grants,
    places.images,
    places.imports,
    join(places.imports, 'default'),
    places.machines,
    places.ports,
    places.records,
  ];
  for (const path of ownPlaces) await mkdir(path, { recursive: true, mode: 0o700 });
  for (const path of [places.networks, places.pools, places.pulls]) {
    await mkdir(path, { recursive: true });
    await chmod(path, 0o711);
  }
  return places;
}
