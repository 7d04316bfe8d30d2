import { createDeadline, type Deadline } from '../../../base/deadline.ts';
import { uidOf } from '../../shared/agent-tools.ts';
import { HostError } from '../../exec/host-error.ts';
import { buildCloudSeed, seedDirectory } from '../backend/build-cloud-seed.ts';
import { DiskWriteError, openDisk, type ContainerDisk } from '../disk/open-disk.ts';
import type { CloudSeed } from '../driver.ts';
import { toRecordedInstance } from '../../storage/instance-records.ts';
import type { PickTools } from '../instance-tools.ts';
import type { InstanceReconcileState } from '../reconcile-state.ts';
import type { InstanceParts } from '../spec/resolve-instance.ts';
import { buildNetworkConfig, planSeed, seedFileNames } from './plan-seed.ts';

export type SeedDeps = PickTools<'clock' | 'driver' | 'events' | 'records'>;

/**
 * Holds the seed's instance ID. A container with this file gets a seed even without `spec.cloudInit`. Disks from
 * before feature level 4 lack it: cloud-init may never have run there, and would replace their SSH host keys and
 * network settings. The file is on the disk so that it follows every move, snapshot, export and backup.
 */
const idPath = '/var/lib/muster/cloud-init-id';
const defaultIdSuffix = '-default';
const maxIdBytes = 256;
const maxSeedFileBytes = 1_024 ** 2;
const timeoutMs = 60_000;

/** Gives a disk that was just created its cloud-init instance ID. Must run before the disk starts or leaves this member. */
export async function assignCloudInitId(
  deps: SeedDeps,
  pass: InstanceReconcileState,
  signal: AbortSignal,
): Promise<void> {
  const { stored, hostName } = pass;
  const { newFrom, ...record } = pass.disk ?? {};
  if (newFrom === undefined || !('pool' in record)) return;
  using deadline = limit(deps, signal);
  const disk = open(deps, pass, deadline.signal);
  // This ID differs from the one used with `spec.cloudInit`, so that cloud-init applies user data that is added later.
  const isAskedFor =
    newFrom === 'image' &&
    pass.resolution.kind === 'resolved' &&
    pass.resolution.parts.olderSeed !== undefined;
  pass.isNewWithoutCloudInit =
    !isAskedFor && (await disk?.has(newFrom === 'image' ? '/etc/cloud/cloud.cfg' : idPath)) !== true;
  if (!pass.isNewWithoutCloudInit) await writeId(deps, pass, disk, uidOf(stored) + defaultIdSuffix);
  await deps.records.put({ uid: uidOf(stored), object: toRecordedInstance(stored), disk: record }, hostName);
  pass.disk = record;
}

/** Returns the seed of a container that is about to start, or undefined if it gets none. See `planSeed`. */
export async function prepareSeed(
  deps: SeedDeps,
  pass: InstanceReconcileState,
  { cloudInit, devices, guestData, olderSeed }: InstanceParts,
  signal: AbortSignal,
): Promise<CloudSeed | undefined> {
  await assignCloudInitId(deps, pass, signal);
  const isRequested = cloudInit !== undefined || guestData !== undefined;
  // Skip reading a new disk that is known to have no cloud-init, because each read starts two processes, which a launch
  // waits for.
  if (pass.isNewWithoutCloudInit === true && !isRequested) return undefined;
  using deadline = limit(deps, signal);
  const disk = open(deps, pass, deadline.signal);
  if (disk === undefined) return undefined;
  const found = (await disk.read(idPath, maxIdBytes))?.toString().trim();
  const id = found !== undefined && /^[\w.:-]{1,128}$/.test(found) ? found : undefined;
  if (id === undefined && !isRequested) return undefined;
  const { name } = pass.stored.metadata;
  const uid = uidOf(pass.stored);
  // Stores the instance ID on the disk. Otherwise removing `spec.cloudInit` would change the ID, and
  // cloud-init would run again.
  if (cloudInit !== undefined && id !== undefined && id !== uid) await writeId(deps, pass, disk, uid);
  const base = buildCloudSeed({ name, uid: id ?? uid }, { networkConfig: buildNetworkConfig(devices) });
  // If the container once had `spec.cloudInit`, the instance ID from that time must keep overriding the
  // ID in the image's own seed.
  const formerId =
    id?.endsWith(defaultIdSuffix) === false ? { 'meta-data': base['meta-data'] ?? '' } : undefined;
  const requested = cloudInit ?? (olderSeed === undefined ? formerId : { ...olderSeed, ...formerId });
  // The guest socket serves the whole seed, even if the disk has a complete one.
  return planSeed({
    requested: requested ?? (guestData && {}),
    onDisk: await readSeed(disk),
    defaults: base,
  });
}

function limit({ clock }: SeedDeps, signal: AbortSignal): Deadline {
  return createDeadline(clock, timeoutMs, 'preparing the cloud-init seed', signal);
}

function open(
  { driver }: SeedDeps,
  { stored, hostName }: InstanceReconcileState,
  signal: AbortSignal,
): ContainerDisk | undefined {
  // The host never opens the file system of a VM, which gets its seed on a drive.
  if (stored.spec.type === 'virtual-machine' || driver.files === undefined) return undefined;
  return openDisk(driver.files, hostName, signal);
}

/** A full disk must not keep the container from starting: it has to run to be cleaned up. */
async function writeId(
  { events }: SeedDeps,
  { stored }: InstanceReconcileState,
  disk: ContainerDisk | undefined,
  id: string,
): Promise<void> {
  await disk?.write(idPath, `${id}\n`).catch((error: unknown) => {
    if (!(error instanceof DiskWriteError)) throw error;
    events.record(stored, 'Warning', 'CloudInitSeedFailed', `cannot write ${idPath}: ${error.message}`);
  });
}

async function readSeed(disk: ContainerDisk): Promise<CloudSeed> {
  const files: Record<string, Buffer> = {};
  for (const name of seedFileNames) {
    const path = `${seedDirectory}/${name}`;
    const content = await disk.read(path, maxSeedFileBytes);
    if (content === undefined) continue;
    if (content.length > maxSeedFileBytes)
      throw new HostError('NotSupported', `reading ${path}: it is larger than 1MiB; shorten or delete it`);
    files[name] = content;
  }
  return files;
}
