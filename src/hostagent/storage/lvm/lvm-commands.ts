import { sha256Hex } from '../../../base/sha256-hex.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import type { PoolRef } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';
import { parseReport, type Row } from './lvm-report.ts';

/** The volume group of one pool, for one call. */
export interface VolumeGroupContext {
  readonly pool: PoolRef;
  readonly name: string;
  /** Muster created the group, instead of taking it over. */
  readonly isOwn: boolean;
  /** The UUID of the physical volume that Muster creates. */
  readonly uuid: string;
  /** Undefined if volumes are thick. */
  readonly thinPool: string | undefined;
  readonly files: PoolFiles;
  readonly signal: AbortSignal;
}

const reportMs = 30_000; // a report waits for all earlier changes
const changeMs = 5 * 60_000;
// Disables LVM's archive, which would keep a copy of all metadata in /etc for a month after each change. The
// newest backup is still kept.
const noArchive = ['--config', 'backup/archive=0'];
// Without udev, LVM must create device nodes itself. The script does not `exec` LVM, which closes inherited descriptors and so
// would release our lock file.
const lvmScript = `
trap '' PIPE
[ -S /run/udev/control ] || export DM_DISABLE_UDEV=1
LVM_SUPPRESS_FD_WARNINGS=1 lvm "$@"
exit
`;

/** Describes the pool's volume group. A new group's name is a hash of UID and source, because members may share a kernel. */
export function describeGroup(files: PoolFiles, pool: PoolRef, signal: AbortSignal): VolumeGroupContext {
  const { uid, source, settings } = pool;
  const { provisioning, thinPool = 'muster' } = settings?.lvm ?? {};
  const digest = sha256Hex(`${uid} ${source}`);
  const isOwn = source.startsWith('/');
  return {
    pool,
    files,
    signal,
    isOwn,
    name: isOwn ? `muster_${digest.slice(0, 12)}` : source,
    uuid: digest.replace(/^(.{6})(.{4})(.{4})(.{4})(.{4})(.{4})(.{6}).*/, '$1-$2-$3-$4-$5-$6-$7'),
    thinPool: provisioning === 'Thick' ? undefined : thinPool,
  };
}

/** Returns no rows if the group does not exist. */
export async function runLvmReport(
  { files, name, signal, uuid }: VolumeGroupContext,
  command: 'lvs' | 'pvs' | 'vgs',
  fields: string,
  volume?: string,
): Promise<readonly Row[]> {
  const selection = `vg_name="${name}"${volume === undefined ? '' : ` && lv_name="${volume}"`}`;
  const args = [
    command,
    '--reportformat=json',
    '--units=b',
    '--nosuffix',
    '--binary',
    '-o',
    fields,
    '-S',
    selection,
  ];
  try {
    return parseReport(
      await files.run('flock', [lockOf(uuid), 'sh', '-c', lvmScript, 'lvm', ...args], signal, reportMs),
    );
  } catch (error) {
    if (!isHostError(error) || error.failed?.exitCode !== 127) throw error;
    throw new HostError(
      'NotSupported',
      'using LVM: this member needs the packages lvm2 and thin-provisioning-tools',
    );
  }
}

/** The command is never killed, not even when musterd exits, because it may have suspended a running instance's disk. */
export async function runLvmChange(
  { files, pool, signal, uuid }: VolumeGroupContext,
  ...args: readonly string[]
): Promise<void> {
  signal.throwIfAborted();
  const words = [
    lockOf(uuid),
    'setsid',
    '--fork',
    '--wait',
    'sh',
    '-c',
    lvmScript,
    'lvm',
    ...args,
    ...noArchive,
  ];
  await files.run('flock', words, new AbortController().signal, changeMs).catch((cause: unknown) => {
    const said = isHostError(cause) ? (cause.failed?.stderrTail ?? '') : '';
    if (said.includes('device-mapper target(s) not detected'))
      throw new HostError(
        'NotSupported',
        `using pool ${pool.name}: this member's kernel lacks a module for LVM; it needs dm_mod, and dm_thin_pool (or dm_snapshot for thick volumes)`,
      );
    throw /insufficient free|reached threshold|out of data space/i.test(said)
      ? new HostError('NoSpace', `using pool ${pool.name}: not enough free space`, { cause })
      : cause;
  });
}

/** The lock file held by each LVM change. Callers thus wait for an orphaned command, even before it takes LVM's own lock. */
function lockOf(uuid: string): string {
  return `/run/muster-lvm-${uuid}.lock`;
}
