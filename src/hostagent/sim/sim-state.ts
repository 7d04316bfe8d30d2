import { readFileSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import type { RuntimeSpec } from '../instance/driver.ts';
import type { NetworkHost } from '../network/driver.ts';

/** A simulated host. Its state file outlives the process, as a real host does. */
export interface SimHost {
  readonly networks: Map<string, SimNetwork>;
  readonly instances: Map<string, SimInstance>;
  /** The pid that the next start gets. */
  nextPid: number;
}

export interface SimNetwork {
  readonly uid: string;
  /** The digest of each applied part of the network. */
  readonly pieces: Readonly<Record<string, string>>;
  /** The gateway in CIDR notation. Absent if the network has no subnet. */
  readonly gateway?: string | undefined;
  readonly hosts: Readonly<Record<string, NetworkHost>>;
}

export interface SimInstance {
  spec: RuntimeSpec;
  /** The effective definition: that of the start, plus later live changes. */
  running?: RuntimeSpec;
  isFrozen?: boolean;
  pid?: number;
  startedAtMs?: number;
  stopRequestedAtMs?: number;
}

export interface SimStore {
  readonly host: SimHost;
  /** Runs `change`, and persists the result before resolving. */
  change<T>(change: (host: SimHost) => T): Promise<T>;
}

interface SimFile {
  readonly networks: Record<string, SimNetwork>;
  readonly instances: Record<string, SimInstance>;
  readonly nextPid: number;
}

export function openSimStore(file: string): SimStore {
  const host = readSimHost(file);
  const queue = { last: Promise.resolve() };
  return {
    host,
    async change(change) {
      const result = change(host);
      // Saves are serialized, so that an older state never replaces a newer one.
      queue.last = queue.last.then(() => save(file, host));
      await queue.last;
      return result;
    },
  };
}

/** Atomic, but not synced: a simulated host need not survive a power failure. */
async function save(file: string, host: SimHost): Promise<void> {
  await writeFile(`${file}.new`, formatSimHost(host));
  await rename(`${file}.new`, file);
}

function readSimHost(file: string): SimHost {
  const { networks, instances, nextPid } = readSimFile(file);
  return {
    networks: new Map(Object.entries(networks)),
    instances: new Map(Object.entries(instances)),
    nextPid,
  };
}

function readSimFile(file: string): SimFile {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as SimFile; // this module wrote the file
  } catch {
    // A missing or unreadable file starts a new simulated host.
    return { networks: {}, instances: {}, nextPid: 1_000 };
  }
}

function formatSimHost({ networks, instances, nextPid }: SimHost): string {
  const simFile: SimFile = {
    networks: Object.fromEntries(networks),
    instances: Object.fromEntries(instances),
    nextPid,
  };
  return JSON.stringify(simFile);
}
