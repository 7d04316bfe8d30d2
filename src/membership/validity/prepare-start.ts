import { existsSync } from 'node:fs';
import type { Peer } from '../../consensus/membership/membership.ts';
import { readPeersFile, writePeersFile } from '../../consensus/membership/peers-file.ts';
import { checkDatabase } from '../../consensus/recovery/check-database.ts';
import { isDatabaseLost, writeDatabaseMarker } from '../../consensus/recovery/database-mark.ts';
import { quarantineDirectory } from '../../consensus/recovery/quarantine-directory.ts';
import { writeConfig, type MemberConfig } from '../files/config.ts';
import { OperatorError } from '../../base/operator-error.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { queryMembership } from './query-membership.ts';
import { adviseReset, MemberRemovedError } from './member-removed-error.ts';
import { decideStart } from './evaluate-membership.ts';
import { askToRejoin } from './rejoin.ts';

export type PrepareDeps = Omit<OwnMember, 'random'>;

// Limits the handshakes when many hosts join at once.
const askedWithoutDatabase = 5;

/**
 * Checks, before the database starts, that this member still belongs to the cluster and that its database is intact. A
 * damaged database is moved aside and replicated again under a new Raft id. Returns the configuration to start with.
 */
export async function prepareStart(deps: PrepareDeps): Promise<MemberConfig> {
  const { dataDir, config, identity, logger } = deps;
  const peers = await readPeersFile(dataDir.peers);
  const others = peers.filter(
    ({ id, publicKeySha256 }) => id !== config.id && publicKeySha256 !== identity.publicKeySha256,
  );
  // A former voter must ask every member, because only one may know of a recovery. A host without a database has no vote.
  const asked = existsSync(dataDir.database) ? others : others.slice(0, askedWithoutDatabase);
  const verdict = decideStart(await queryMembership(deps, asked), config.epoch ?? 1);
  if (verdict.kind === 'stay down')
    throw new MemberRemovedError(verdict.because, adviseReset(dataDir.root), verdict.isReleased);
  if (verdict.kind === 'start anew') return await startFresh(deps, others, verdict.because);
  const problem = await findDatabaseProblem(deps);
  if (problem === undefined) {
    await writeDatabaseMarker(dataDir.root, dataDir.database, config.id);
    return await keepEpoch(deps, verdict.epoch);
  }
  logger.error({ problem, database: dataDir.database }, 'the database of this member cannot be used');
  if (others.length === 0) throw new OperatorError(explainTotalLoss(deps, problem));
  return await startFresh(deps, others, problem);
}

async function findDatabaseProblem({ dataDir, config }: PrepareDeps): Promise<string | undefined> {
  const { root, database } = dataDir;
  const check = await checkDatabase(database);
  if (check.kind === 'damaged') return `its database is damaged: ${check.problem}`;
  const isFirst = config.id === '1' && config.isNewCluster !== true;
  const isLost = check.kind === 'empty' && (isFirst || (await isDatabaseLost(root, database, config.id)));
  return isLost ? `its database is gone from ${database}` : undefined;
}

async function startFresh(
  deps: PrepareDeps,
  others: readonly Peer[],
  because: string,
): Promise<MemberConfig> {
  const { dataDir, config, clock, logger } = deps;
  logger.warn({ because }, 'requesting the database from the other members');
  const { id, epoch, peers } = await askToRejoin(deps, others);
  const { isNewCluster: _founded, ...settled } = config;
  const fresh = { ...settled, id, ...(epoch === 1 ? {} : { epoch }) };
  // Write the new id last: if this is interrupted, the next start asks again and gets the same id.
  const aside = await quarantineDirectory(dataDir.database, clock.now());
  await writePeersFile(dataDir.peers, peers);
  await writeConfig(dataDir, fresh);
  await writeDatabaseMarker(dataDir.root, dataDir.database, id);
  logger.warn({ from: config.id, to: id, setAside: aside }, 'this member starts with an empty database');
  return fresh;
}

async function keepEpoch({ dataDir, config }: PrepareDeps, epoch: number): Promise<MemberConfig> {
  if (epoch === (config.epoch ?? 1)) return config;
  const current = { ...config, epoch };
  await writeConfig(dataDir, current);
  return current;
}

function explainTotalLoss(
  { dataDir: { root }, config: { name, address } }: PrepareDeps,
  problem: string,
): string {
  return (
    `the only member of the cluster cannot start: ${problem}. There is no other copy, so all objects ` +
    '(instances, networks, settings, users) are lost unless you have a backup; running instances ' +
    `keep running, and their disks are intact. With a backup: move ${root} away, and run "musterd ` +
    `cluster restore FILE --data-dir ${root} --name ${name} --address ${address}". Without one: keep ` +
    `${root} unchanged, and start over with "musterd init" in another directory`
  );
}
