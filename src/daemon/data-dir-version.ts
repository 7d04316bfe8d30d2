import { readFile } from 'node:fs/promises';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import { OperatorError } from '../base/operator-error.ts';
import { systemCodeOf } from '../base/system-code-of.ts';
import { buildHostAgentPaths, type HostAgentPaths } from '../hostagent/shared/host-agent-paths.ts';
import { migrateImportFiles } from '../hostagent/image/migrate-import-files.ts';
import { migrateLeases } from '../hostagent/network/bridge/migrate-leases.ts';
import type { DataDir } from '../membership/files/data-dir.ts';
import { replaceFile } from '../base/replace-file.ts';

interface Migration {
  /** The cluster's feature level that it waits for. With a level above 0, it runs while the member is serving. */
  readonly level: number;
  readonly convert?: (places: HostAgentPaths, logger: Logger) => Promise<void>;
}

/**
 * Entry N migrates version N to N + 1; a directory without a version file has version 0. A migration must be
 * idempotent: it runs again after a crash, and on the directory of a new member.
 *
 * Pools are not migrated here, because a pool's disk may be unmounted or hung while the member has to start. The
 * storage driver migrates a pool when it first observes it.
 */
const migrations: readonly Migration[] = [
  {
    level: 0,
    async convert({ imports, networks }, logger) {
      await migrateImportFiles(imports, logger);
      await migrateLeases(networks);
    },
  },
  // Every level from 6 on has a version, because earlier releases and `packaging/check-downgrade` refuse a downgrade by it.
  { level: 6 },
  { level: 7 },
  { level: 8 },
];

/** Returns the version of the data directory. Throws if this release does not support it. */
export async function requireSupportedVersion({ root, version: file }: DataDir): Promise<number> {
  const text = await readFile(file, 'utf8').catch((cause: unknown) => {
    if (['ENOENT', 'ENOTDIR'].includes(systemCodeOf(cause) ?? '')) return '0';
    throw new OperatorError(`cannot read ${file}`, { cause });
  });
  if (!/^\d+$/.test(text.trim())) {
    throw new OperatorError(
      `cannot open the data directory ${root}: ${file} does not contain a version number; ` +
        'copy that file from a member that runs the same release',
    );
  }
  const version = Number(text);
  if (version <= migrations.length) return version;
  throw new OperatorError(
    `cannot open the data directory ${root}: a newer release migrated it to version ${version}, and this ` +
      `release supports versions up to ${migrations.length}; install the newer release again`,
  );
}

/**
 * Brings the data directory to the version that the cluster's level allows. The caller holds its lock. Returns false if
 * the version could not be recorded.
 */
export async function migrateDataDir(dataDir: DataDir, logger: Logger, clusterLevel = 0): Promise<boolean> {
  const found = await requireSupportedVersion(dataDir);
  for (const [from, { level, convert }] of migrations.entries()) {
    if (from < found || level > clusterLevel) continue;
    const version = from + 1;
    await convert?.(buildHostAgentPaths(dataDir.root), logger).catch((cause: unknown) => {
      throw new OperatorError(`cannot migrate the data directory ${dataDir.root} to version ${version}`, {
        cause,
      });
    });
    try {
      await replaceFile(dataDir.version, `${version}\n`, 0o644);
      logger.info({ dataVersion: version }, 'migrated the data directory');
    } catch (error) {
      // A member has to start on a full disk. The migration is repeated later.
      logger.warn({ cause: describeError(error) }, 'cannot record the version of the data directory');
      return false;
    }
  }
  return true;
}
