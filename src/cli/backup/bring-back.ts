import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { awaitsBackupReason, backupLabel } from '../../api/cluster/backup.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Image } from '../../api/generated/image.ts';
import { images, members } from '../../api/generated/resources.ts';
import { systemNamespace } from '../../api/names.ts';
import { nameSubject, type BackupItem } from '../../backup/backup-index.ts';
import type { OpenedBackup } from '../../backup/open-backup.ts';
import { getSubject, subjectResources } from '../../backup/subject-access.ts';
import { systemClock } from '../../base/clock.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { sendImage } from '../images/send-image.ts';

export type Fate = 'already has its data' | 'is not in this cluster' | 'is restored';

export interface Restoring extends ClusterConnection {
  readonly backup: OpenedBackup;
}

const lookEveryMs = 300;
const quietMs = 5_000;
// For a member that has just joined to make its pools and networks.
const patienceMs = 120_000;
// The member tries for ever, and the other disks wait for their turn.
const mostFailures = 3;
const longestUnpackingMs = 12 * 3_600_000;
// In case this program does not live to delete it.
const imageLifeMs = 48 * 3_600_000;
const ofStatus = { subresource: 'status' } as const;

/** Offers the disk to its member, which alone knows whether it has one. It is sent only where that says that it has none. */
export async function bringDisk(restoring: Restoring, item: BackupItem): Promise<Fate> {
  const { clusterApi, backup, signal } = restoring;
  const stored = await getSubject(clusterApi, item, signal);
  if (stored?.metadata.uid !== item.uid) return 'is not in this cluster';
  const { member = '' } = stored.status ?? {};
  if (!(await isOnline(restoring, member)))
    throw new Error(
      `its member ${member} does not exist: join a host under that name, or pass --replace ${member}=MEMBER`,
    );
  const recovery = { backup: backup.label.id, digest: item.digest };
  await clusterApi.mergePatch(
    subjectResources[item.kind],
    stored.metadata,
    { status: { recovery } },
    ofStatus,
    signal,
  );
  if (await waitForDisk(restoring, item, [awaitsBackupReason])) return 'already has its data';
  await withContent(restoring, item, member, () => waitForDisk(restoring, item, []));
  return 'is restored';
}

/** True when it has a disk, false when its member gives one of these reasons. */
async function waitForDisk(
  { clusterApi, signal }: Restoring,
  item: BackupItem,
  reasons: readonly string[],
): Promise<boolean> {
  const startMs = performance.now();
  let [busyMs, told, last, failures] = [startMs, '', '', 0];
  for (;;) {
    await sleep(lookEveryMs);
    const { metadata, status } = (await getSubject(clusterApi, item, signal)) ?? {};
    if (metadata?.uid !== item.uid) throw new Error('it was deleted during the restore');
    if (status?.recovery === undefined) return true;
    // An instance that its member still knows is Prepared also when its disk could not be made.
    const type = item.kind === 'Instance' && !isTrue(status, 'Prepared') ? 'Prepared' : 'Ready';
    const { reason = '', message = '' } = findCondition(status, type) ?? {};
    if (reasons.includes(reason)) return false;
    if (reason === 'Failed' && last !== reason) failures += 1;
    last = reason;
    if (reason !== told && performance.now() - startMs > quietMs) {
      told = reason;
      console.error(`${nameSubject(item)}: ${message}`);
    }
    if (['Making', 'Preparing'].includes(reason)) busyMs = performance.now();
    if (
      failures >= mostFailures ||
      performance.now() - busyMs > patienceMs ||
      busyMs - startMs > longestUnpackingMs
    )
      throw new Error(
        `restore made no progress on member ${status.member ?? ''}: ${message || 'no status reported'}`,
      );
  }
}

/** Members keep contents by their digests, so the image finds its own in another one. */
export async function bringImage(restoring: Restoring, item: BackupItem): Promise<Fate> {
  const { clusterApi, signal } = restoring;
  const name = { namespace: item.namespace, name: item.name };
  const stored = await clusterApi.get(images, name, signal);
  if (stored?.metadata.uid !== item.uid || stored.status?.digest !== item.digest)
    return 'is not in this cluster';
  if ((await findOnline(restoring, listHolders(stored))) !== undefined) return 'already has its data';
  const member = await findOnline(restoring, stored.status.wantedMembers ?? []);
  if (member === undefined) throw new Error('none of its members is online');
  await withContent(restoring, item, member, async () => {
    // Members that have failed to get it look again at once.
    await clusterApi.mergePatch(images, name, { status: { members: null } }, ofStatus, signal);
    const endMs = performance.now() + patienceMs;
    while (performance.now() < endMs) {
      if (listHolders(await clusterApi.get(images, name, signal)).includes(member)) return;
      await sleep(lookEveryMs);
    }
    throw new Error(`member ${member} received its content, but has not reported it`);
  });
  return 'is restored';
}

function listHolders(image: Image | undefined): readonly string[] {
  return (image?.status?.members ?? []).filter(({ state }) => state === 'Ready').map(({ name }) => name);
}

/** In the cluster's own namespace, where no tenant's quota counts it. The member checks the digest. */
async function withContent(
  restoring: Restoring,
  item: BackupItem,
  member: string,
  use: () => Promise<unknown>,
): Promise<void> {
  const { clusterApi, backup, signal } = restoring;
  const { digest, metadataBytes, type } = item;
  const name = `restore-${randomBytes(4).toString('hex')}`;
  console.error(`${nameSubject(item)}: sending ${humanizeBytes(item.sizeBytes)} to ${member}`);
  try {
    await sendImage({ ...restoring, namespace: systemNamespace }, name, {
      ...{ digest, metadataBytes, type, member, file: name, labels: { [backupLabel]: item.uid } },
      expiresAt: formatTimestamp(systemClock.now() + imageLifeMs),
      open: () => Readable.from(backup.directory.read(item, signal), { objectMode: false }),
    });
    await use();
  } finally {
    await clusterApi.delete(images, { namespace: systemNamespace, name }, {}, signal);
  }
}

/** What an earlier restore, which was cut short, has brought for something that has its content by now. */
export async function removeLeftovers({ clusterApi, signal }: Restoring, { uid }: BackupItem): Promise<void> {
  const left = await clusterApi.list(
    images,
    { namespace: systemNamespace, labelSelector: `${backupLabel}=${uid}` },
    signal,
  );
  for (const { metadata } of left.items) await clusterApi.delete(images, metadata, {}, signal);
}

async function findOnline(
  connection: ClusterConnection,
  names: readonly string[],
): Promise<string | undefined> {
  for (const name of names) if (await isOnline(connection, name)) return name;
  return undefined;
}

async function isOnline({ clusterApi, signal }: ClusterConnection, name: string): Promise<boolean> {
  const { status } = (await clusterApi.get(members, { name }, signal)) ?? {};
  return status?.id !== undefined && isTrue(status, 'Online');
}
