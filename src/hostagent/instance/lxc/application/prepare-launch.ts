import { chmod, chown, mkdir, realpath, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import {
  applicationFile,
  maxApplicationBytes,
  parseOciImageConfig,
  type Application,
} from '../../../../api/instance/application.ts';
import { findReleaseRoot } from '../../../../base/release-root.ts';
import type { Attachment, Attachments } from '../../../device/driver.ts';
import type { CommandRunner } from '../../../exec/command.ts';
import { withIdmappedMountNoSymlinks } from '../../../exec/disk-program.ts';
import { HostError, isHostError } from '../../../exec/host-error.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { injectedFilesDirectory, networkScript } from './network-script.ts';
import { formatLauncherInput, planLaunch, type LaunchConfig } from './plan-launch.ts';

const launchProgram = join(findReleaseRoot(import.meta.url), 'build', 'muster-launch');

/** Returns undefined for a container that boots an init. */
export async function findLaunchConfig(
  commands: CommandRunner,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<LaunchConfig | undefined> {
  return planLaunch(await readApplication(commands, spec.rootfs, signal), spec);
}

/**
 * Reads the file defensively, because the container's root could have made it a symlink to a host file, a pipe,
 * a device node or a huge file.
 */
async function readApplication(
  commands: CommandRunner,
  rootfs: string,
  signal: AbortSignal,
): Promise<Application | undefined> {
  const how = ['iflag=nofollow,nonblock,noctty,fullblock', `bs=${maxApplicationBytes}`, 'count=1'];
  const args = [`if=${join(rootfs, applicationFile)}`, ...how, 'status=none'];
  const unmapped = { base: 0, count: 0 };
  const read = withIdmappedMountNoSymlinks({ program: 'dd', args }, rootfs, unmapped, unmapped);
  const text = await commands.run(read, signal).catch((error: unknown) => {
    if (isHostError(error) && error.failed?.stderrTail.includes('No such file') === true) return undefined;
    throw error;
  });
  try {
    return text === undefined ? undefined : parseOciImageConfig(JSON.parse(text));
  } catch {
    // The parse error is omitted, because a user who may read the status need not be allowed to read the disk.
    throw new HostError('NotSupported', `reading /${applicationFile}: it is damaged; rebuild the instance`);
  }
}

/** Writes the launcher's input files beside the container, and returns the read-only mounts of those files and the helpers. */
export async function writeLauncherFiles(
  directory: string,
  launch: LaunchConfig,
  { application, devices, sysctl = {} }: RuntimeSpec,
  owner: number,
): Promise<Attachments> {
  const nics = devices.flatMap((device) => (device.type === 'nic' ? device.name : []));
  const volumes = devices.flatMap((device) =>
    device.type === 'directory' && device.source === '.' && device.isShifted === true && !device.isReadOnly
      ? device.path
      : [],
  );
  const orders = join(directory, 'orders');
  await rm(orders, { recursive: true, force: true });
  await mkdir(orders);
  const files = {
    launch: formatLauncherInput(launch, nics, volumes),
    network: networkScript,
    ...formatNameFiles(application),
    // As in Docker, any user may listen on any port, unless the instance sets this sysctl itself.
    ...('net.ipv4.ip_unprivileged_port_start' in sysctl && { 'own-port-start': '' }),
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(orders, name), text);
  for (const name of ['.', ...Object.keys(files)]) {
    await chmod(join(orders, name), 0o700);
    await chown(join(orders, name), owner, owner);
  }
  const busybox = await realpath('/bin/busybox').catch(() => {
    const advice = 'apt-get install busybox-static';
    throw new HostError('NotSupported', `starting an application: this member has no busybox; ${advice}`);
  });
  const lend = (path: string, name: string): Attachment => ({
    kind: 'directory',
    base: dirname(path),
    source: basename(path),
    target: join(injectedFilesDirectory, name),
    isReadOnly: true,
    isShifted: false,
  });
  return { application: [lend(launchProgram, 'launch'), lend(busybox, 'busybox'), lend(orders, 'orders')] };
}

/** Returns the entries that the network script adds to /etc/hosts and /etc/resolv.conf. */
function formatNameFiles({
  extraHosts = [],
  nameServers = [],
  searchDomains = [],
}: RuntimeSpec['application'] = {}): Record<string, string> {
  return {
    hosts: extraHosts.map(({ address, name }) => `${address} ${name}\n`).join(''),
    servers: nameServers.join(' '),
    domains: searchDomains.join(' '),
  };
}
