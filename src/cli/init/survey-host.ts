import { execFile } from 'node:child_process';
import { existsSync, readFileSync, statfsSync, statSync } from 'node:fs';
import { release } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

/** The host's facts that the storage and network prompts offer and validate against. */
export interface HostSurvey {
  /** The storage drivers whose tools are installed and that the kernel supports. */
  readonly drivers: readonly string[];
  /** If the data directory is on btrfs, a directory beside it. */
  readonly btrfsDirectory: string | undefined;
  /** Whether the zpool "rpool" exists, as on a host that boots from ZFS. */
  readonly hasRootZpool: boolean;
  /** Before Linux 6.2, a container's POSIX ACLs do not work on ZFS, and can prevent the restore of its backup. */
  readonly hasZfsAcls: boolean;
  readonly hasThinTools: boolean;
  readonly freeBytes: number;
  readonly interfaces: ReadonlyMap<string, 'bridge' | 'other'>;
  /** Whether this is an Ubuntu kernel, the only kind on which LXD creates a fan by default. */
  readonly hasFanKernel: boolean;
  readonly isBlockDevice: (file: string) => boolean;
}

const btrfsMagic = 0x9123683e;
const askMs = 10_000;

export async function surveyHost(dataDir: string): Promise<HostSurvey> {
  const { type, bavail, bsize } = statfsSync(findExisting(dataDir));
  const usable = {
    btrfs: hasProgram('mkfs.btrfs') && (await hasFileSystem('btrfs')),
    ceph: hasProgram('rbd'),
    cephfs: hasProgram('ceph'),
    dir: true,
    lvm: hasProgram('lvcreate'),
    zfs: hasProgram('zpool') && (await hasFileSystem('zfs')),
  };
  return {
    drivers: Object.entries(usable).flatMap(([driver, isUsable]) => (isUsable ? [driver] : [])),
    btrfsDirectory: type === btrfsMagic ? `${path.resolve(dataDir)}-local` : undefined,
    hasRootZpool: usable.zfs && (await succeeds('zpool', ['list', 'rpool'])),
    hasZfsAcls: release().localeCompare('6.2', 'en', { numeric: true }) >= 0,
    hasThinTools: hasProgram('thin_check'),
    freeBytes: bavail * bsize,
    interfaces: await listInterfaces(),
    hasFanKernel: existsSync('/proc/sys/net/fan'),
    isBlockDevice: (file) => existsSync(file) && statSync(file).isBlockDevice(),
  };
}

async function listInterfaces(): Promise<HostSurvey['interfaces']> {
  const { stdout } = await promisify(execFile)('ip', ['-json', '-details', 'link'], {
    timeout: askMs,
    maxBuffer: 2 ** 26,
  });
  const links = JSON.parse(stdout) as { ifname: string; linkinfo?: { info_kind?: string } }[]; // iproute2's JSON format
  return new Map(
    links
      .filter(({ ifname }) => ifname !== 'lo')
      .map(({ ifname, linkinfo }) => [ifname, linkinfo?.info_kind === 'bridge' ? 'bridge' : 'other']),
  );
}

function findExisting(directory: string): string {
  return existsSync(directory) ? directory : findExisting(path.dirname(directory));
}

function hasProgram(name: string): boolean {
  const directories = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin'];
  return directories.some((directory) => existsSync(path.join(directory, name)));
}

async function hasFileSystem(name: string): Promise<boolean> {
  const isLoaded = readFileSync('/proc/filesystems', 'utf8').includes(`\t${name}\n`);
  return isLoaded || succeeds('modprobe', ['--dry-run', name]);
}

function succeeds(program: string, args: readonly string[]): Promise<boolean> {
  return promisify(execFile)(program, args, { timeout: askMs }).then(
    () => true,
    () => false,
  );
}
