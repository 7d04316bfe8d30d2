import { rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gitRepositories } from '../../../api/generated/resources.ts';
import { musterGroup } from '../../../api/meta.ts';
import { storagePrefix } from '../../../apiserver/registry/storage-key.ts';
import type { BackupHeader } from '../../../backup/backup-index.ts';
import { openBackup, readStoreFile, type BackupChoice } from '../../../backup/open-backup.ts';
import { isBucket } from '../../../backup/backup-store.ts';
import { systemClock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { createLogger } from '../../../base/logger.ts';
import type { ReadBackup } from '../../../consensus/backup/read-backup.ts';
import { makeSoleVoter } from '../../../consensus/engine/helper-command.ts';
import type { Peer } from '../../../consensus/membership/membership.ts';
import { createNodeId } from '../../../consensus/membership/peer-entry.ts';
import { writePeersFile } from '../../../consensus/membership/peers-file.ts';
import { writeDatabaseMarker } from '../../../consensus/recovery/database-mark.ts';
import { planRecoveryEpoch } from '../../../consensus/recovery/recovery-epoch.ts';
import { withOfflineStore } from '../../../consensus/recovery/offline-store.ts';
import { findNameProblem } from '../../../api/cluster/member-name.ts';
import { requireAddress } from '../../../membership/client/address.ts';
import { authorityFiles } from '../../backup/backup-route.ts';
import type { DataDir } from '../../../membership/files/data-dir.ts';
import { OperatorError } from '../../../base/operator-error.ts';
import { signMemberCertificate } from '../../../membership/pki/certificates.ts';
import {
  createPrivateKeyPem,
  publicKeyPemOf,
  parsePublicKey,
  pinOfKey,
} from '../../../membership/pki/keys.ts';
import { findReleasePaths } from '../../run/paths.ts';
import { printProgress } from '../../print-progress.ts';
import { openStore } from '../../backup/open-store.ts';
import { removeMemberFiles, writeMemberFiles } from '../../../membership/files/write-member.ts';
import { prepareMember, type PrepareFlags } from '../prepare.ts';
import { recordOfflineDecisions } from './record-offline-decisions.ts';
import { rewriteRestoredMembers } from './rewrite-restored-members.ts';
import { resetRestoredObjects } from './reset-restored-objects.ts';
import { listMemberNames, revokeRestoredAccess } from './revoke-restored-access.ts';

export interface RestoreFlags extends BackupChoice, PrepareFlags {
  readonly name: string;
  /** The members whose pre-shared keys stay valid. */
  readonly rejoin?: readonly string[];
}

/** Restores a cluster from a backup onto one host, with a new cluster epoch. The other hosts then join with tokens. */
export async function restoreBackup(place: string, flags: RestoreFlags): Promise<void> {
  checkAddress(flags.address);
  const problem = findNameProblem(flags.name);
  if (problem !== undefined) throw new OperatorError(problem);
  const { store, label } = await readStore(place, flags);
  checkRejoining(store, flags);
  await prepareMember(flags, { mayHoldInstances: true }, async (dataDir) => {
    try {
      await restore(dataDir, store, flags, label);
    } catch (error) {
      await removeMemberFiles(dataDir);
      await rm(dataDir.database, { recursive: true, force: true });
      throw error;
    }
  });
  if (label === undefined) return;
  const key = flags.keyFile === undefined ? '' : ` --key-file ${flags.keyFile}`;
  const list = flags.listDigest === undefined ? '' : ` --list-digest ${flags.listDigest}`;
  printProgress(`then restore the disks with "muster backup restore ${place} --id ${label.id}${key}${list}"`);
}

function checkAddress(address: string): void {
  try {
    requireAddress(address);
  } catch (cause) {
    throw new OperatorError('--address must be HOST:PORT; the usual port is 8443', { cause });
  }
}

function checkRejoining({ entries }: ReadBackup, { rejoin = [] }: RestoreFlags): void {
  const known = listMemberNames(entries);
  const unknown = rejoin.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new OperatorError(
      `--rejoin: the backup has no member "${unknown}"; its members are ${known.join(', ')}`,
    );
}

async function readStore(
  place: string,
  flags: RestoreFlags,
): Promise<{ store: ReadBackup; label?: BackupHeader }> {
  const { archive, label } = await readArchive(place, flags).catch((cause: unknown) => {
    throw new OperatorError(`cannot read ${place}`, { cause });
  });
  try {
    return { store: openStore(archive), ...(label && { label }) };
  } catch (error) {
    throw new OperatorError(`the file ${place} cannot be restored: ${describeError(error)}`);
  }
}

async function readArchive(
  place: string,
  flags: RestoreFlags,
): Promise<{ archive: Buffer; label?: BackupHeader }> {
  if (flags.listDigest !== undefined && !isBucket(place))
    throw new Error('--list-digest is only for locked backups in an S3 bucket');
  if (!isBucket(place) && (await stat(place)).isFile())
    return { archive: await readStoreFile(place, flags.keyFile) };
  const { signal } = new AbortController(); // never aborted: a stalled read times out by itself
  const { directory, label, index } = await openBackup(
    place,
    flags,
    { environment: process.env, report: printProgress },
    signal,
  );
  return { archive: await buffer(directory.read(index.store, signal)), label };
}

async function restore(
  dataDir: DataDir,
  { manifest, entries, files }: ReadBackup,
  { name, address, listen, rejoin = [] }: RestoreFlags,
  label: BackupHeader | undefined,
): Promise<void> {
  const authority = {
    certPem: files.get(authorityFiles.certificate) ?? '',
    keyPem: files.get(authorityFiles.key) ?? '',
  };
  const keyPem = createPrivateKeyPem();
  const publicKeyPem = publicKeyPemOf(keyPem);
  const nowMs = systemClock.now();
  const request = { name, hosts: [requireAddress(address).host], publicKeyPem };
  const certPem = await signMemberCertificate(authority, request, nowMs);
  const id = createNodeId();
  const self: Peer = { id, name, address, publicKeySha256: pinOf(publicKeyPem), failureDomain: 0 };
  printProgress(
    `restoring cluster ${manifest.clusterId} as of ${manifest.createdAt}, ${entries.length} entries`,
  );

  const access = revokeRestoredAccess(entries, [name, ...rejoin], nowMs);
  const helperPath = findReleasePaths().helper;
  const draft = path.join(dataDir.root, 'dqlite.restoring');
  await rm(draft, { recursive: true, force: true });
  const logger = createLogger({ level: 'warn', name: 'musterd' });
  // dqlite bootstraps a database only for id 1. The member's real id is set afterwards.
  const offline = { helperPath, directory: draft, id: '1', clock: systemClock, logger };
  const epoch = await withOfflineStore(offline, async ({ load, beginNewHistory }) => {
    await load(entries);
    const byKey = new Map(entries.map((entry) => [entry.key, entry]));
    const find = (key: string) => byKey.get(key);
    const range = (prefix: string) => entries.filter(({ key }) => key.startsWith(prefix));
    const stored = { get: find, range };
    const plan = planRecoveryEpoch(stored, { reason: 'restored', peers: [self], nowMs });
    await beginNewHistory([
      ...plan.operations,
      ...access.operations,
      ...recordOfflineDecisions({ get: find, logger }, [
        ...rewriteRestoredMembers(entries, self, nowMs),
        ...resetRestoredObjects(entries, label, nowMs),
      ]),
    ]);
    return plan.epoch;
  });
  await makeSoleVoter({ helperPath, directory: draft, id });
  await rename(draft, dataDir.database);
  await writePeersFile(dataDir.peers, [self]);
  await writeDatabaseMarker(dataDir.root, dataDir.database, id);
  const config = {
    // `isMoved` is set because the backup holds the address that the member of this name had at that time.
    clusterId: manifest.clusterId,
    id,
    name,
    address,
    isMoved: true as const,
    epoch,
    ...(listen === undefined ? {} : { listen }),
  };
  await writeMemberFiles(dataDir, { config, authority, member: { certPem, keyPem } }, systemClock);
  printProgress(
    `the cluster restarts from ${name}, in epoch ${epoch}; the previous members can neither vote nor serve in it`,
  );
  printProgress(
    `start it as a service with "muster init --data-dir ${dataDir.root}"; then join other hosts with new tokens, or with their pre-shared keys if --rejoin names them`,
  );
  if (access.revoked.length > 0)
    printProgress(
      `the pre-shared keys of ${access.revoked.join(', ')} are revoked, because those members may have been removed since; give them new keys, or restore into an empty directory with "--rejoin NAME,..."`,
    );
  if (entries.some(({ key }) => key.startsWith(storagePrefix(musterGroup, gitRepositories.plural))))
    printProgress(
      'its Git repositories are suspended; when the hosts and disks are back, list them with "muster git list -A", and run "muster git resume NAME" for each',
    );
}

function pinOf(publicKeyPem: string): string {
  const key = parsePublicKey(publicKeyPem);
  if (key === undefined) throw new Error('the generated key is not an ECDSA P-256 key');
  return pinOfKey(key);
}
