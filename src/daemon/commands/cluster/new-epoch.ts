import path from 'node:path';
import { cp, rename, rm } from 'node:fs/promises';
import { systemClock } from '../../../base/clock.ts';
import { syncTree } from '../../../base/sync-to-disk.ts';
import type { Peer } from '../../../consensus/membership/membership.ts';
import { createNodeId, decodePeer, peersPrefix } from '../../../consensus/membership/peer-entry.ts';
import { writePeersFile } from '../../../consensus/membership/peers-file.ts';
import { makeSoleVoter } from '../../../consensus/engine/helper-command.ts';
import { writeDatabaseMarker } from '../../../consensus/recovery/database-mark.ts';
import { planRecoveryEpoch } from '../../../consensus/recovery/recovery-epoch.ts';
import { withOfflineStore } from '../../../consensus/recovery/offline-store.ts';
import { quarantineDirectory } from '../../../consensus/recovery/quarantine-directory.ts';
import { writeConfig, type MemberConfig } from '../../../membership/files/config.ts';
import { findReleasePaths } from '../../run/paths.ts';
import { abandonOperations, abandonRestores } from './abandon-work.ts';
import { createObjectRewriter } from './create-object-rewriter.ts';
import { recordOfflineDecisions } from './record-offline-decisions.ts';
import { markStraysUnreported, membersPrefix } from './rewrite-restored-members.ts';
import type { StoppedMember } from './stopped-member.ts';

/**
 * Recreates the cluster from this member's database: it becomes the only voter, every member gets a new id, and the others
 * replicate from it when they start. Works on a copy of the database, which replaces the original at the end.
 */
export async function startNewClusterEpoch(
  { dataDir, config, logger }: StoppedMember,
  edit: (peer: Peer) => Peer,
): Promise<{ readonly epoch: number; readonly setAside: string | undefined }> {
  const helperPath = findReleasePaths().helper;
  const draft = path.join(dataDir.root, 'dqlite.recovering');
  await rm(draft, { recursive: true, force: true });
  await cp(dataDir.database, draft, { recursive: true });
  const id = createNodeId();
  await makeSoleVoter({ helperPath, directory: draft, id });
  const nowMs = systemClock.now();
  const offline = { helperPath, directory: draft, id, clock: systemClock, logger };
  const { epoch, peers } = await withOfflineStore(offline, async ({ state, beginNewHistory }) => {
    const range = (prefix: string) => state.range(prefix).entries;
    const stored = range(peersPrefix).map(({ value }) => edit(decodePeer(value)));
    const fresh = stored.map((peer) => ({ ...peer, id: peer.name === config.name ? id : createNodeId() }));
    const plan = planRecoveryEpoch(
      { get: (key) => state.get(key), range },
      { reason: 'recovered', peers: fresh, nowMs },
    );
    const revise = createObjectRewriter(range);
    await beginNewHistory([
      ...plan.operations,
      ...recordOfflineDecisions(
        { get: (key) => state.get(key), logger },
        markStraysUnreported(range(membersPrefix), nowMs),
      ),
      ...abandonOperations(revise, 'recovered', nowMs),
      ...abandonRestores(revise, 'recovered', nowMs),
    ]);
    return { epoch: plan.epoch, peers: fresh };
  });
  const address = peers.find((peer) => peer.id === id)?.address ?? config.address;
  // dqlite has synced only what it wrote, not the files that were copied.
  await syncTree(draft);
  const aside = await quarantineDirectory(dataDir.database, nowMs);
  await rename(draft, dataDir.database);
  await writePeersFile(dataDir.peers, peers);
  const { isNewCluster: _founded, ...settled } = config;
  const isMoved = address === config.address ? {} : { isMoved: true as const };
  const founded: MemberConfig = { ...settled, ...isMoved, id, address, epoch };
  await writeConfig(dataDir, founded);
  await writeDatabaseMarker(dataDir.root, dataDir.database, id);
  return { epoch, setAside: aside };
}
