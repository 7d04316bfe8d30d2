import { HostError, isHostError } from '../../exec/host-error.ts';
import type { PoolRef } from '../driver.ts';
import type { PoolFiles } from '../pool-files.ts';

/** One call on one pool. */
export interface ZfsCallContext {
  readonly files: PoolFiles;
  readonly pool: PoolRef;
  readonly signal: AbortSignal;
}

// The timeout is long, because each change waits until all pending writes of the zpool are on its disks.
export const changeTimeoutMs = 10 * 60_000;
const noModule = /ZFS modules|\/dev\/zfs/;
export const requiredPackagesMessage = 'it needs the packages zfsutils-linux and zfs-dkms, 2.2 or later';

/** Whether the pool's source is a zpool or a dataset that Muster did not create. */
export function usesExistingDataset({ source }: PoolRef): boolean {
  return !source.startsWith('/');
}

/** Returns the dataset that has the pool's marker, and all its disks as children. */
export function rootDatasetOf(pool: PoolRef): string {
  const own = `muster-${pool.name}`;
  return usesExistingDataset(pool) ? `${pool.source}/${own}` : (pool.settings?.zfs?.poolName ?? own);
}

export function zpoolOf(pool: PoolRef): string {
  return rootDatasetOf(pool).replace(/\/.*/, '');
}

/** Throws `NotSupported` only if the host has no ZFS. */
export async function runZfsQuery(
  { files, pool, signal }: ZfsCallContext,
  program: 'zfs' | 'zpool',
  args: readonly string[],
  timeoutMs?: number,
): Promise<string> {
  try {
    const run = (): Promise<string> => files.run(program, args, signal, timeoutMs);
    return await run().catch(async (error: unknown) => {
      if (!matchesStderr(error, noModule) || (await files.loadModule('zfs', signal)) === 'missing')
        throw error;
      return run();
    });
  } catch (cause) {
    if (isHostError(cause, 'NotFound') || matchesStderr(cause, noModule))
      throw new HostError(
        'NotSupported',
        `using pool ${pool.name}: this member has no ZFS module for its running kernel; ${requiredPackagesMessage}`,
      );
    if (matchesStderr(cause, /out of space/))
      throw new HostError('NoSpace', `changing pool ${pool.name}`, { cause });
    throw cause;
  }
}

export async function runZfsChange(work: ZfsCallContext, ...args: readonly string[]): Promise<void> {
  await runZfsQuery(work, 'zfs', args, changeTimeoutMs);
}

export function runScript(
  { files, signal }: ZfsCallContext,
  script: string,
  ...args: readonly string[]
): Promise<string> {
  return files.run('sh', ['-ec', script, 'zfs', ...args], signal, changeTimeoutMs);
}

/** Matches the error output, because the ZFS tools exit with 1 for every error. */
export function matchesStderr(error: unknown, words: RegExp): boolean {
  return isHostError(error) && words.test(error.failed?.stderrTail ?? '');
}
