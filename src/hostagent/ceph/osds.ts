import { randomBytes } from 'node:crypto';
import { mkdir, readlink, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import { encodeCephKey } from '../../api/storage/ceph.ts';
import { explainClosedDevice } from '../../base/encryption/explain-lock.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { uidOf } from '../shared/agent-tools.ts';
import { isBusy, listDevices, readOsdLabel, wipeDisk } from '../storage/block-devices.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { readText } from '../exec/read-text.ts';
import { createPoolFiles } from '../storage/pool-files.ts';
import { findDiskSignature } from '../storage/backing-store.ts';
import {
  runCephCommand,
  runCephCommandJson,
  pathInCephDirectory,
  runOfflineCephTool,
  type CephTools,
} from './ceph-tools.ts';
import type { Daemon } from './daemons.ts';
import { formatKeyring } from '../storage/ceph/format-config.ts';
import type { LeavingOsd } from './plan.ts';
import type { OsdMap } from './read-report.ts';

/** Contains the OSD's ID, and is written as the last step of the preparation. */
const preparedFile = 'prepared';

/** Returns undefined if this host has not prepared the OSD yet. */
export async function describeOsd(
  tools: CephTools,
  uid: string,
  signal: AbortSignal,
): Promise<Daemon | undefined> {
  const data = pathInCephDirectory(tools, 'osd', uid);
  const id = await readText(join(data, preparedFile));
  if (id === '') return undefined;
  const prepare = async (): Promise<void> => {
    await linkDisk(data, await requireDisk(tools, uid, await readLink(data), signal));
  };
  return { kind: 'osd', id, data, prepare };
}

export function readOsdMap(tools: CephTools, signal: AbortSignal): Promise<OsdMap> {
  return runCephCommandJson(tools, ['osd', 'dump'], signal);
}

/** Whether Ceph currently reports that the OSD can be destroyed without losing data. */
export async function isOsdSafeToDestroy(
  tools: CephTools,
  { id, isIn, mayHoldData }: LeavingOsd,
  signal: AbortSignal,
): Promise<boolean> {
  if (isIn) return false;
  try {
    if (mayHoldData) await runCephCommand(tools, ['osd', 'safe-to-destroy', `osd.${id}`], signal);
    return true;
  } catch (error) {
    if (isHostError(error, 'CommandFailed') && /^Error (EBUSY|EAGAIN)/m.test(error.failed?.stderrTail ?? ''))
      return false;
    throw error;
  }
}

/** Formats the disk only if neither Ceph nor the CephDisk's status shows that the OSD has ever run. */
export async function prepareOsd(tools: CephTools, disk: CephDisk, signal: AbortSignal): Promise<void> {
  const uid = uidOf(disk);
  const data = pathInCephDirectory(tools, 'osd', uid);
  const known = (await readOsdMap(tools, signal)).osds.find(({ uuid }) => uuid === uid);
  if (known === undefined && disk.status?.osd !== undefined)
    throw new HostError('NotFound', `Ceph no longer knows osd.${disk.status.osd}; delete this CephDisk`);
  const hasRun = known !== undefined && (known.up_from > 0 || disk.status?.osd !== undefined);
  if (hasRun) await takeUp(tools, disk, data, signal);
  const id = hasRun ? String(known.osd) : await format(tools, disk, data, signal);
  await replaceFile(join(data, preparedFile), id);
}

/** Rebuilds the OSD's directory from the metadata on its disk. */
async function takeUp(tools: CephTools, disk: CephDisk, data: string, signal: AbortSignal): Promise<void> {
  const device = await requireDisk(tools, uidOf(disk), disk.spec.path, signal);
  await mkdir(data, { recursive: true });
  await runOfflineCephTool(
    tools,
    'ceph-bluestore-tool',
    ['prime-osd-dir', '--dev', device, '--path', data],
    signal,
  );
  await linkDisk(data, device);
}

async function format(tools: CephTools, disk: CephDisk, data: string, signal: AbortSignal): Promise<string> {
  const { commands } = tools;
  const uid = uidOf(disk);
  const { path } = disk.spec;
  await refuseLockedDisk(path);
  if (await isBusy(path)) throw new HostError('InUse', `${path} is in use`);
  // The disk has this OSD's label if an earlier attempt was interrupted.
  if ((await readOsdLabel(commands, path, signal)) === uid) await wipeDisk(commands, path, signal);
  const content = await findDiskSignature(createPoolFiles(commands), path, signal);
  if (content !== undefined) {
    const advice = `"muster cloud disk wipe ${disk.spec.member} ${path}" erases it`;
    throw new HostError(
      'InUse',
      `${path} contains ${content}, and only an empty disk is formatted; ${advice}`,
    );
  }
  // The key is saved for retries, because Ceph accepts the same OSD a second time only with the same key.
  const keyFile = `${data}.key`;
  await mkdir(pathInCephDirectory(tools, 'osd'), { recursive: true });
  const key = (await readText(keyFile)) || encodeCephKey(randomBytes(16));
  await replaceFile(keyFile, key);
  await rm(data, { recursive: true, force: true });
  await mkdir(data);
  await linkDisk(data, path);
  const secret = JSON.stringify({ cephx_secret: key });
  const id = (await runCephCommand(tools, ['osd', 'new', uid, '--in-file', '-'], signal, secret)).trim();
  await replaceFile(join(data, 'keyring'), formatKeyring(`osd.${id}`, key));
  const where = ['--id', id, '--osd-uuid', uid, '--osd-data', data, '--keyfile', keyFile];
  await runOfflineCephTool(tools, 'ceph-osd', ['--mkfs', ...where], signal);
  return id;
}

/** The daemon must be stopped first. Only a disk that is labelled with this UID is erased. */
export async function eraseOsd(tools: CephTools, uid: string, signal: AbortSignal): Promise<void> {
  const data = pathInCephDirectory(tools, 'osd', uid);
  const device = await findDisk(tools, uid, await readLink(data), signal);
  if (device !== undefined) await wipeDisk(tools.commands, device, signal);
  await rm(`${data}.key`, { force: true });
  await rm(data, { recursive: true, force: true });
}

async function requireDisk(
  tools: CephTools,
  uid: string,
  hint: string,
  signal: AbortSignal,
): Promise<string> {
  const device = await findDisk(tools, uid, hint, signal);
  if (device !== undefined) return device;
  await refuseLockedDisk(hint);
  const advice = 'reconnect it, or add another disk and delete this CephDisk';
  throw new HostError(
    'Unavailable',
    `its disk is gone or cannot be read, and was last at ${hint}; ${advice}`,
  );
}

async function refuseLockedDisk(path: string): Promise<void> {
  const cause = await explainClosedDevice(path);
  if (cause !== undefined) throw new HostError('Unavailable', `${path} is locked: ${cause}`);
}

/** Finds the device by its OSD label, because its path may change after a reboot. */
async function findDisk(
  { commands }: CephTools,
  uid: string,
  hint: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (hint !== '' && (await readOsdLabel(commands, hint, signal)) === uid) return hint;
  for (const { path } of await listDevices(commands, signal))
    if ((await readOsdLabel(commands, path, signal)) === uid) return path;
  return undefined;
}

function readLink(data: string): Promise<string> {
  return readlink(join(data, 'block')).catch(() => '');
}

async function linkDisk(data: string, device: string): Promise<void> {
  if ((await readLink(data)) === device) return;
  await rm(join(data, 'block'), { force: true });
  await symlink(device, join(data, 'block'));
}
