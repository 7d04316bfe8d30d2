import { mkdir, realpath, rmdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { formatNfsExport } from '../../../api/storage/format-nfs-export.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { readText } from '../../exec/read-text.ts';
import type { PoolUsage } from '../driver.ts';
import { readMounts } from '../../../base/read-mounts.ts';
import { probeTimeoutMs, readErrorOutput, type NfsTools } from './nfs-tools.ts';

const mountMs = 30_000;
// Other members rename and delete disks, so no lookup may come from a cache.
const fixedOptions = ['hard', 'retry=0', 'lookupcache=none', 'nosuid', 'nodev', 'noexec'];
const recoveryFile = '/sys/module/nfs/parameters/recover_lost_locks';

/** Returns the first option of a mount with which a write could be lost or escape its lock. */
export function findUnsafeOption(options: readonly string[]): string | undefined {
  return options.find((one) => /^(vers=([23]|4\.0)|soft|softerr|nolock|local_lock=(?!none).*)$/.test(one));
}

export async function requireLostLockRecoveryOff({ pool }: NfsTools): Promise<void> {
  const [fault] = await listHostFaults();
  if (fault !== undefined) throw new HostError('NotSupported', `using pool ${pool.name}: ${fault}`);
}

async function listHostFaults(): Promise<readonly string[]> {
  if ((await readText(recoveryFile)).trim() !== 'Y') return [];
  return [
    `the kernel parameter nfs.recover_lost_locks is on, so this member could write to a disk that another has taken over; write N to ${recoveryFile}, and remove it from /etc/modprobe.d`,
  ];
}

/** Returns the entries of the pool's directory, or undefined if the export is not mounted or does not have it. */
export async function listEntries(tools: NfsTools): Promise<readonly string[] | undefined> {
  if ((await findMount(tools)) === undefined) return undefined;
  try {
    return (await tools.access(['run', 'ls', '-AU', '--', tools.root], probeTimeoutMs)).split('\n');
  } catch (error) {
    if (/^ls: .*: (No such file or directory|Stale file handle)$/m.test(readErrorOutput(error)))
      return undefined;
    throw error;
  }
}

export async function measureExport({ access, root }: NfsTools): Promise<PoolUsage> {
  const answer = await access(
    ['run', 'stat', '--file-system', '--format=%S %b %a', '--', root],
    probeTimeoutMs,
  );
  const [blockBytes = 0, blocks = 0, available = 0] = answer.split(' ').map(Number);
  const health = { faults: await listHostFaults() };
  return { totalBytes: blocks * blockBytes, usedBytes: (blocks - available) * blockBytes, health };
}

export async function mountExport(tools: NfsTools): Promise<void> {
  const { files, mountPoint, pool, signal } = tools;
  if ((await findMount(tools)) !== undefined && !(await isStale(tools))) return;
  await unmountExport(tools);
  const { mountOptions = [], server, path } = pool.settings?.nfs ?? { server: '', path: '' };
  const source = formatNfsExport({ server, path });
  await mkdir(mountPoint, { recursive: true, mode: 0o711 });
  try {
    await files
      .run(
        'mount.nfs4',
        [source, mountPoint, '-o', [...mountOptions, ...fixedOptions].join()],
        signal,
        mountMs,
      )
      .catch((error: unknown) => explainMount(source, error));
    // Check the effective mount options, because the server and /etc/nfsmount.conf also affect them.
    const unsafe = findUnsafeOption((await findMount(tools))?.options ?? []);
    if (unsafe !== undefined)
      throw new HostError(
        'NotSupported',
        `mounting ${source}: the mount has the option ${unsafe}, but exclusive access needs a hard NFS 4.1 or 4.2 mount with locks on the server; check the server's versions and /etc/nfsmount.conf`,
      );
    await requireLostLockRecoveryOff(tools);
  } catch (error) {
    await unmountExport({ ...tools, signal: AbortSignal.timeout(mountMs) });
    throw error;
  }
}

export async function unmountExport(tools: NfsTools): Promise<void> {
  const { files, mountPoint, signal } = tools;
  const mount = await findMount(tools);
  // The flags keep umount from contacting the NFS server.
  const flags = ['--lazy', '--no-canonicalize', '--internal-only'];
  if (mount !== undefined) await files.run('umount', [...flags, '--', mount.directory], signal, mountMs);
  for (const directory of [mountPoint, dirname(mountPoint)]) await rmdir(directory).catch(() => undefined);
}

export async function createRoot({ access, pool, root }: NfsTools): Promise<void> {
  await access(['run', 'mkdir', '-p', '-m', '700', '--', root]).catch((error: unknown) => {
    if (!/Permission denied|Read-only file system|not permitted/.test(readErrorOutput(error))) throw error;
    throw new HostError(
      'CommandFailed',
      `creating pool ${pool.name}: the server does not let this member write to ${pool.settings?.nfs?.path ?? ''}; export it read-write, and make it writable for the user to which root is mapped`,
    );
  });
}

async function findMount({ mountPoint }: NfsTools) {
  const pools = dirname(dirname(mountPoint));
  const directory = join(await realpath(pools), relative(pools, mountPoint));
  return (await readMounts()).findLast((mount) => mount.directory === directory);
}

/** Whether the mount is stale, as after the export was recreated on the server. */
function isStale({ access, mountPoint }: NfsTools): Promise<boolean> {
  return access(['run', 'stat', '--cached=never', '--', mountPoint], probeTimeoutMs).then(
    () => false,
    (error: unknown) => readErrorOutput(error).includes('Stale file handle'),
  );
}

function explainMount(source: string, error: unknown): never {
  if (!isHostError(error)) throw error;
  if (error.code === 'NotFound')
    throw new HostError(
      'NotSupported',
      `mounting ${source}: this member has no NFS client; install nfs-common`,
    );
  const said = readErrorOutput(error).replaceAll(/^mount\.nfs4?: /gm, '');
  const cause = error.code === 'Timeout' ? 'the server does not respond' : said;
  throw new HostError(
    'Unavailable',
    `mounting ${source}: ${cause}; check that the server exports it to this member with NFS 4.1 or later`,
  );
}
