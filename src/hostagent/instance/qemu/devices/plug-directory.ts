import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { DirectorySpec } from '../../../device/driver.ts';
import { formatFlags } from '../../../exec/format-flags.ts';
import { HostError } from '../../../exec/host-error.ts';
import { readText } from '../../../exec/read-text.ts';
import { findHostPathLedger } from '../../../shared/host-paths.ts';
import { hasQomChild, ignoreAlreadyRemoved } from '../change-machine.ts';
import { virtiofsTagOf } from '../guest/guest-mounts.ts';
import { findJailDirectory } from '../find-jail.ts';
import type { MachineTools } from '../machine-tools.ts';
import { portOf } from './bays.ts';
import {
  awaitDeviceRelease,
  stopDeviceHelper,
  isPlugged,
  removeDevice,
  startDeviceHelper,
  type HotplugContext,
} from './plugging.ts';

/** The program of the virtiofsd package, and as a fallback the one that QEMU shipped up to 7.2. */
const servers = [
  [
    '/usr/libexec/virtiofsd',
    '--shared-dir=/disk',
    '--sandbox=chroot',
    '--xattr',
    '--inode-file-handles=never',
  ],
  ['/usr/lib/qemu/virtiofsd', '-o', 'source=/disk,sandbox=chroot,xattr,announce_submounts'],
] as const;
const longestComplaint = 500;

export async function plugDirectory(
  tools: HotplugContext,
  directory: DirectorySpec,
  signal: AbortSignal,
): Promise<void> {
  const { bays, home, monitor } = tools;
  const { id, path } = directory;
  if (await isPlugged(tools, id, signal)) return;
  await disconnect(tools, id, signal);
  const answer = await startServer(tools, directory, signal).catch(async (cause: unknown) => {
    throw (await isDeviceNode(directory)) ? refuseDeviceNode(directory, cause) : cause;
  });
  if (answer.trim() === 'missing') return;
  try {
    await monitor.hand('connect', id, signal);
    const data = { addr: { type: 'fd', data: { str: id } }, server: false };
    await monitor.ask('chardev-add', { id, backend: { type: 'socket', data } }, signal);
    await monitor.ask(
      'device_add',
      { driver: 'vhost-user-fs-pci', id, chardev: id, tag: virtiofsTagOf(path), bus: portOf(bays, id) },
      signal,
    );
  } catch (cause) {
    const complaint = (await readText(join(home, `${id}.log`))).trim().slice(-longestComplaint);
    await stopDeviceHelper(tools, id, signal);
    throw new HostError('CommandFailed', `sharing ${path}: virtiofsd reported "${complaint}"`, { cause });
  }
}

async function isDeviceNode({ base, source }: DirectorySpec): Promise<boolean> {
  // Only paths in /dev are checked, because any other path may be on a file system that hangs.
  const path = join(base, source);
  const found = path.startsWith('/dev/') ? await stat(path).catch(() => undefined) : undefined;
  return found !== undefined && (found.isBlockDevice() || found.isCharacterDevice());
}

function refuseDeviceNode({ path }: DirectorySpec, cause: unknown): HostError {
  const remedy = 'use the type unix-block for a block device (unix-char is only for containers)';
  return new HostError('NotSupported', `sharing ${path}: its source is a device node; ${remedy}`, { cause });
}

/** The guest must release the PCI device. It loses access to the files even if it does not. */
export async function unplugDirectory(
  tools: MachineTools,
  { id, isCutOff }: DirectorySpec,
  signal: AbortSignal,
): Promise<void> {
  // A retry does not wait for the guest, so that a guest that never releases the device does not block a worker each time.
  await removeDevice(tools, id, signal, isCutOff ? 0 : undefined).finally(() =>
    stopDeviceHelper(tools, id, signal),
  );
  await disconnect(tools, id, signal);
}

function disconnect(tools: MachineTools, id: string, signal: AbortSignal): Promise<void> {
  const isHeld = async (): Promise<boolean> => {
    await tools.monitor.ask('chardev-remove', { id }, signal).catch(ignoreAlreadyRemoved);
    return hasQomChild(tools.monitor, '/chardevs', id, signal);
  };
  return awaitDeviceRelease(tools, isHeld, signal);
}

async function startServer(
  tools: HotplugContext,
  { id, base, path, server: fuse, source, isOptional, isReadOnly, isRecursive, isShifted }: DirectorySpec,
  signal: AbortSignal,
): Promise<string> {
  const server = servers.find(([program]) => existsSync(program));
  if (server === undefined)
    throw new HostError('NotSupported', `sharing ${path}: this member lacks the package virtiofsd`);
  const { ids } = await findJailDirectory(tools, tools.start.spec, signal);
  const flags = formatFlags({ r: isReadOnly, i: isShifted, b: isRecursive, o: isOptional });
  const origin =
    fuse === undefined
      ? [`--ledger=${findHostPathLedger(tools.home)}`, `--file=${base}`, `--below=${source}`]
      : [`--file=${join(tools.home, `${id}.pid`)}`, ...fuse.map((word) => `--fuse=${word}`)];
  const options = [`--user=${ids.base}`, ...origin, `--flags=${flags}`];
  return startDeviceHelper(tools, id, [...options, '--', ...server, '--fd=100', '--rlimit-nofile=0'], signal);
}
