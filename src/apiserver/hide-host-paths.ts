import { basename, dirname, join } from 'node:path';
import { backupSchedules, storagePools } from '../api/generated/resources.ts';
import { hasPath, redactPaths, type RedactedLocation } from '../api/shown-text.ts';
import type { Logger } from '../base/logger.ts';
import type { StoreReader } from '../consensus/store/store.ts';
import { viewStore } from './admission/store-view.ts';

/**
 * Returns a message without the host's paths, for a tenant, and logs the full message for administrators. `about` names
 * its subject in the log. Paths that occur in `own`, the tenant's own input, are kept.
 */
export type HideHostPaths = (message: string, about: string, own?: string) => string;

export interface OwnDirectories {
  /** Each spelling of the data directory: as configured, and without links. */
  readonly data: readonly string[];
  readonly installation: string;
}

// The number of logged messages to remember. A failure is reported again at each retry, but should be logged only once.
const loggedMax = 1_000;

export function createPathHider(
  store: StoreReader,
  directories: OwnDirectories | undefined,
  logger: Logger,
): HideHostPaths {
  const logged = new Set<string>();
  return (message, about, own) => {
    if (!hasPath(message)) return message;
    const shown = redactPaths(message, [...listOwnPlaces(directories), ...listStoredPlaces(store)], own);
    const key = `${about} ${message}`;
    if (shown === message || logged.has(key)) return shown;
    if (logged.size >= loggedMax) logged.clear();
    logged.add(key);
    logger.info({ about, text: message }, 'hid host paths in a message that tenants can read');
    return shown;
  };
}

function listOwnPlaces(directories: OwnDirectories | undefined): readonly RedactedLocation[] {
  if (directories === undefined) return [];
  return [
    ...directories.data.map(describeDataDirectory),
    { path: directories.installation, name: 'installation', keep: (below) => below && `/${basename(below)}` },
    { path: '/sys/fs/cgroup', name: 'cgroup' },
  ];
}

/** Hides the data directory, but keeps paths below import/, because users need to know where to put a file. */
function describeDataDirectory(path: string): RedactedLocation {
  return { path, name: 'data directory', keep: (below) => (below.startsWith('/import/') ? below : '') };
}

/** Lists the stored pool and backup paths of all members, because a move or a copy reports other members' errors too. */
function listStoredPlaces(store: StoreReader): readonly RedactedLocation[] {
  const view = viewStore(store);
  const pools = view.list(storagePools).flatMap(({ metadata, spec, status }) =>
    [...(spec.members ?? []), ...(status?.members ?? [])].flatMap(({ source = '' }) => {
      if (!source.includes('/')) return [];
      const pool = { path: source, name: `pool ${metadata.name}` };
      const data = dirname(dirname(source));
      const isDefault = source.replace(/\.img$/, '') === join(data, 'pools', metadata.name);
      return isDefault ? [pool, describeDataDirectory(data)] : [pool];
    }),
  );
  const destinations = view
    .list(backupSchedules)
    .map(({ spec }) => ({ path: spec.to.replace(/\/+$/, ''), name: 'backup destination' }));
  return [...pools, ...destinations];
}
