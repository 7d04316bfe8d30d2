import { existsSync } from 'node:fs';

import { createLogger, type Logger } from '../../../base/logger.ts';
import { waitUntilUnused } from '../../../consensus/engine/helper-command.ts';
import type { Peer } from '../../../consensus/membership/membership.ts';
import { readPeersFile } from '../../../consensus/membership/peers-file.ts';
import { checkDatabase } from '../../../consensus/recovery/check-database.ts';
import { readLogSummary, type LogSummary } from '../../../consensus/recovery/read-log.ts';
import { requireConfig, type MemberConfig } from '../../../membership/files/config.ts';
import { describeDataDir, type DataDir } from '../../../membership/files/data-dir.ts';
import { isDataDirLocked, lockDataDir } from '../../../membership/files/lock.ts';
import { OperatorError } from '../../../base/operator-error.ts';
import { readIdentity, type MemberIdentity } from '../../../membership/files/member-identity.ts';
import { requireSupportedVersion } from '../../data-dir-version.ts';
import { findReleasePaths } from '../../run/paths.ts';

/** A member whose daemon is locked out while a command works on its data. */
export interface StoppedMember {
  readonly dataDir: DataDir;
  readonly config: MemberConfig;
  readonly identity: MemberIdentity;
  /** All members that this one knows, including itself. */
  readonly peers: readonly Peer[];
  readonly logger: Logger;
}

export async function withStoppedMember<T>(
  directory: string,
  run: (member: StoppedMember) => Promise<T>,
): Promise<T> {
  const dataDir = describeDataDir(directory);
  await requireSupportedVersion(dataDir);
  const config = await requireConfig(dataDir);
  if (await isDataDirLocked(dataDir)) {
    throw new OperatorError(`musterd is running on ${directory}; stop it first`);
  }
  await using _lock = await lockDataDir(dataDir);
  // After a daemon is killed, its database helper keeps running until it has shut down cleanly.
  if (existsSync(dataDir.database)) await waitUntilUnused(findReleasePaths().helper, dataDir.database);
  const identity = await readIdentity(dataDir);
  const peers = await readPeersFile(dataDir.peers);
  return await run({
    dataDir,
    config,
    identity,
    peers,
    logger: createLogger({ level: 'warn', name: 'musterd' }),
  });
}

export class NoDatabaseError extends OperatorError {}

/** Returns a summary of the Raft log. Throws an `OperatorError` if this member's database is damaged or has no copy. */
export async function requireRaftLog({
  dataDir,
  config,
}: Pick<StoppedMember, 'config' | 'dataDir'>): Promise<LogSummary> {
  const { database } = dataDir;
  const check = await checkDatabase(database);
  if (check.kind === 'damaged') {
    throw new OperatorError(
      `the database in ${database} is damaged (${check.problem}); use another member's, or a backup`,
    );
  }
  const summary = check.kind === 'empty' ? undefined : await readLogSummary(database);
  if (summary?.configuration.some(({ id, role }) => id === config.id && role !== 'spare') !== true) {
    throw new NoDatabaseError(
      'this member has no copy of the database; use one of the members that "musterd cluster ' +
        'list-database" lists',
    );
  }
  return summary;
}
