import { randomUUID } from 'node:crypto';
import { HostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { volumeOrImageOfDisk } from '../mounted/disk-names.ts';
import { isRawDisk } from '../raw/raw-device.ts';
import { runJsonCommand, ignoreMatchingError, type CephTools } from './ceph-tools.ts';

/**
 * Records which member has a disk. RBD's own lock cannot do that, because any client can take it. This lock is on the
 * image's header object, so it follows a rename or deletion.
 */
export interface DiskLock {
  readonly object: string;
  /** A unique token, followed by the addresses of the clients that had the image open. Those are the ones to fence. */
  readonly cookie: string;
}

interface Holder {
  readonly name: string;
  readonly cookie: string;
  /** The name of the member that holds the lock. */
  readonly description: string;
}

export interface Claim {
  readonly isTakeover: boolean;
  /** The lock that this host last took on the disk. It counts as this host's own even if its name has changed since. */
  readonly former?: DiskLock | undefined;
}

/** The joiner is the target of a live move, which has the disk open beside its holder. */
export type LockRole = 'holder' | 'joiner';

const lockNames: Readonly<Record<LockRole, string>> = { holder: 'muster', joiner: 'muster-joiner' };
const hourSeconds = 3_600;
// The fence lasts for years, because a host that was suspended or cut off still has writes to deliver when it returns.
const fenceSeconds = 5 * 365 * 24 * hourSeconds;

/** Ensures that no member holds the disk, or throws `InUse`. Returns the name of the RADOS object that carries its locks. */
export async function ensureNoLockHolder(tools: CephTools, disk: Disk, claim: Claim): Promise<string> {
  const object = await findHeader(tools, disk);
  // Check the holder first. A joiner that becomes the holder meanwhile has the holder's lock, so our `takeLock` then fails.
  await vacateRole(tools, disk, { object, role: 'holder' }, claim);
  if (isRawDisk(disk.name)) await vacateRole(tools, disk, { object, role: 'joiner' }, claim);
  return object;
}

/** Ensures that no live move's target has the disk open. Returns the lock of the member that holds the disk. */
export async function ensureNoMoveTarget(tools: CephTools, disk: Disk, former?: DiskLock): Promise<DiskLock> {
  const object = await findHeader(tools, disk);
  await vacateRole(tools, disk, { object, role: 'joiner' }, { isTakeover: false, former });
  const holder = await findHolder(tools, object, 'holder');
  if (holder !== undefined) return { object, cookie: holder.cookie };
  throw new HostError('Unavailable', `joining ${disk.name}: no member has it open`);
}

/** Makes this host, which has joined the disk, its holder. False if it was fenced in the meantime. */
export async function promoteToLockHolder(
  tools: CephTools,
  disk: Disk,
  lock: DiskLock,
  isTakeover: boolean,
): Promise<boolean> {
  if (!(await hasLock(tools, lock, 'holder'))) {
    if (!(await hasLock(tools, lock, 'joiner'))) return false;
    await vacateRole(tools, disk, { object: lock.object, role: 'holder' }, { isTakeover });
    await takeLock(tools, disk, lock);
  }
  await releaseLock(tools, lock, 'joiner');
  return true;
}

async function vacateRole(
  tools: CephTools,
  disk: Disk,
  { object, role }: { readonly object: string; readonly role: LockRole },
  { isTakeover, former }: Claim,
): Promise<void> {
  const holder = await findHolder(tools, object, role);
  if (holder === undefined) return;
  const hasEnded = holder.cookie === former?.cookie;
  const isOwn = hasEnded || holder.description === tools.pool.member;
  if (!isOwn && !isTakeover && !(await isUnusedByOtherMembers(tools, disk, holder, role)))
    throw describeHeld(tools, disk, holder);
  // Fence before breaking the lock: a client that connects afterwards carries the new blocklist to each OSD that it uses.
  for (const address of clientsOf(holder))
    await tools.ceph(['osd', 'blocklist', 'add', address, `${hasEnded ? hourSeconds : fenceSeconds}`]);
  await breakLock(tools, object, role, holder);
}

/** Builds the lock for a disk that this host has just opened. It lists the disk's Ceph clients, except those in `other`. */
export async function describeLock(
  tools: CephTools,
  disk: Disk,
  object: string,
  other: Pick<DiskLock, 'cookie'> = { cookie: '' },
): Promise<DiskLock> {
  const clients = (await listClients(tools, disk)).filter((client) => !clientsOf(other).includes(client));
  if (clients.length > 0) return { object, cookie: [randomUUID(), ...clients].join(' ') };
  throw new HostError('Unavailable', `locking ${disk.name}: Ceph does not know that this member has it open`);
}

/** If several members try at once, exactly one succeeds. */
export async function takeLock(
  tools: CephTools,
  disk: Disk,
  { object, cookie }: DiskLock,
  role: LockRole = 'holder',
): Promise<void> {
  const who = ['--lock-cookie', cookie, '--lock-description', tools.pool.member ?? ''];
  const taking = tools.rados(['lock', 'get', object, lockNames[role], ...who]);
  if ((await ignoreMatchingError(/resource busy/, taking)) === undefined)
    throw describeHeld(tools, disk, await findHolder(tools, object, role));
}

export async function hasLock(tools: CephTools, lock: DiskLock, role: LockRole): Promise<boolean> {
  return (await findHolder(tools, lock.object, role))?.cookie === lock.cookie;
}

/** Keeps the lock if another member holds it by now. */
export async function releaseLock(
  tools: CephTools,
  { object, cookie }: DiskLock,
  role: LockRole = 'holder',
): Promise<void> {
  const holder = await findHolder(tools, object, role);
  if (holder?.cookie === cookie) await breakLock(tools, object, role, holder);
}

/**
 * Whether the lock's clients are gone. This check is needed because no healing breaks the lock of a member that died while it
 * was reading a snapshot, or was the target of a live move.
 */
async function isUnusedByOtherMembers(
  tools: CephTools,
  disk: Disk,
  holder: Holder,
  role: LockRole,
): Promise<boolean> {
  if (role === 'holder' && volumeOrImageOfDisk(disk.name) === disk.name) return false;
  return !(await listClients(tools, disk)).some((client) => clientsOf(holder).includes(client));
}

/** Evicts the clients of a disk that only this host opens, and has closed. Any remaining client is a tool that was killed. */
export async function evictClients(tools: CephTools, disk: Disk): Promise<void> {
  for (const address of await listClients(tools, disk))
    await tools.ceph(['osd', 'blocklist', 'add', address, `${hourSeconds}`]);
}

async function listClients({ rbd }: CephTools, disk: Disk): Promise<readonly string[]> {
  const { watchers } = await runJsonCommand<{ watchers: { address: string }[] }>(rbd, ['status', disk.id]);
  return watchers.map(({ address }) => address);
}

function clientsOf({ cookie }: Pick<DiskLock, 'cookie'>): readonly string[] {
  return cookie.split(' ').slice(1);
}

async function findHeader({ rbd }: CephTools, disk: Disk): Promise<string> {
  return `rbd_header.${(await runJsonCommand<{ id: string }>(rbd, ['info', disk.id])).id}`;
}

async function findHolder({ rados }: CephTools, object: string, role: LockRole): Promise<Holder | undefined> {
  const answer = runJsonCommand<{ lockers: Holder[] }>(rados, ['lock', 'info', object, lockNames[role]]);
  return (await ignoreMatchingError(/(get_lock_info|error opening pool).*\(2\)/, answer))?.lockers[0];
}

async function breakLock(
  { rados }: CephTools,
  object: string,
  role: LockRole,
  { name, cookie }: Holder,
): Promise<void> {
  await ignoreMatchingError(
    /failed breaking lock: \(2\)/,
    rados(['lock', 'break', object, lockNames[role], name, '--lock-cookie', cookie]),
  );
}

function describeHeld({ pool }: CephTools, disk: Disk, holder: Holder | undefined): HostError {
  const who = holder === undefined ? 'another member' : `member ${holder.description}`;
  return new HostError(
    'InUse',
    `using ${disk.name} in pool ${pool.name}: ${who} has it locked, and must release it or be healed first`,
  );
}
