import { randomUUID } from 'node:crypto';
import { HostError } from '../../exec/host-error.ts';
import type { Disk } from '../block/block-devices.ts';
import { subjectOf } from '../mounted/disk-names.ts';
import { askJson, unlessSaid, type CephTools } from './ceph-tools.ts';

/**
 * Records which member has a disk, which RBD's own lock cannot because any client can take that. It is on the image's
 * header object, so it follows a rename or deletion.
 */
export interface DiskLock {
  readonly object: string;
  /** A unique token, followed by the addresses of the clients that had the image open. Those are the ones to fence. */
  readonly cookie: string;
}

interface Holder {
  readonly name: string;
  readonly cookie: string;
  /** The name of its member. */
  readonly description: string;
}

export interface Claim {
  readonly isTakeover: boolean;
  /** The lock that this host last took, possibly under another name. */
  readonly former?: DiskLock | undefined;
}

const lockName = 'muster';
const hourSeconds = 3_600;
// A host that was suspended or cut off still has its writes to deliver when it is back.
const fenceSeconds = 5 * 365 * 24 * hourSeconds;

/** Sees to it that nobody holds the disk, or fails with `InUse`. Answers the object of its lock. */
export async function vacate(tools: CephTools, disk: Disk, { isTakeover, former }: Claim): Promise<string> {
  const { ceph, pool, rbd } = tools;
  const object = `rbd_header.${(await askJson<{ id: string }>(rbd, ['info', disk.id])).id}`;
  const holder = await findHolder(tools, object);
  if (holder === undefined) return object;
  const hasEnded = holder.cookie === former?.cookie;
  const isOwn = hasEnded || holder.description === pool.member;
  if (!isOwn && !isTakeover && !(await isForsaken(tools, disk, holder)))
    throw describeHeld(tools, disk, holder);
  // First: a client that begins after this brings the news to each OSD that it talks to.
  for (const address of holder.cookie.split(' ').slice(1))
    await ceph(['osd', 'blocklist', 'add', address, `${hasEnded ? hourSeconds : fenceSeconds}`]);
  await breakLock(tools, object, holder);
  return object;
}

/** Of a disk that this host has just opened, and not yet read or written. */
export async function describeLock(tools: CephTools, disk: Disk, object: string): Promise<DiskLock> {
  const clients = await listClients(tools, disk);
  if (clients.length > 0) return { object, cookie: [randomUUID(), ...clients].join(' ') };
  throw new HostError('Unavailable', `locking ${disk.name}: Ceph does not know that this member has it open`);
}

/** Of several who try at once, one succeeds. */
export async function takeLock(tools: CephTools, disk: Disk, { object, cookie }: DiskLock): Promise<void> {
  const who = ['--lock-cookie', cookie, '--lock-description', tools.pool.member ?? ''];
  const taking = tools.rados(['lock', 'get', object, lockName, ...who]);
  if ((await unlessSaid(/resource busy/, taking)) === undefined)
    throw describeHeld(tools, disk, await findHolder(tools, object));
}

/** One that another member has by now stays. */
export async function releaseLock(tools: CephTools, { object, cookie }: DiskLock): Promise<void> {
  const holder = await findHolder(tools, object);
  if (holder?.cookie === cookie) await breakLock(tools, object, holder);
}

/** Nobody takes over a snapshot that a member was reading when it died. */
async function isForsaken(tools: CephTools, disk: Disk, { cookie }: Holder): Promise<boolean> {
  if (subjectOf(disk.name) === disk.name) return false;
  return !(await listClients(tools, disk)).some((client) => cookie.split(' ').includes(client));
}

/** Of a disk that nobody but this host opens, and this host has closed: who has it open is a tool that was killed. */
export async function evictClients(tools: CephTools, disk: Disk): Promise<void> {
  for (const address of await listClients(tools, disk))
    await tools.ceph(['osd', 'blocklist', 'add', address, `${hourSeconds}`]);
}

async function listClients({ rbd }: CephTools, disk: Disk): Promise<readonly string[]> {
  const { watchers } = await askJson<{ watchers: { address: string }[] }>(rbd, ['status', disk.id]);
  return watchers.map(({ address }) => address);
}

async function findHolder({ rados }: CephTools, object: string): Promise<Holder | undefined> {
  const answer = askJson<{ lockers: Holder[] }>(rados, ['lock', 'info', object, lockName]);
  return (await unlessSaid(/(get_lock_info|error opening pool).*\(2\)/, answer))?.lockers[0];
}

async function breakLock({ rados }: CephTools, object: string, { name, cookie }: Holder): Promise<void> {
  await unlessSaid(
    /failed breaking lock: \(2\)/,
    rados(['lock', 'break', object, lockName, name, '--lock-cookie', cookie]),
  );
}

function describeHeld({ pool }: CephTools, disk: Disk, holder: Holder | undefined): HostError {
  const who = holder === undefined ? 'another member' : `member ${holder.description}`;
  return new HostError(
    'InUse',
    `using ${disk.name} in pool ${pool.name}: ${who} has it locked, and must release it or be healed first`,
  );
}
