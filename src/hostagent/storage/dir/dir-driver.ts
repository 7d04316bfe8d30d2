import { join } from 'node:path';
import { stallTimeoutMs } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import type { StorageDriver, PoolRef } from '../driver.ts';
import { receiveTree } from '../transfer/receive-tree.ts';
import { sendTree } from '../transfer/send-tree.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import { createTreeDriver } from '../tree-driver.ts';
import type { TreeDriverDeps, DirectoryTreeBackend } from '../content/trees.ts';
import { isWithin } from '../../../api/instance/device-paths.ts';
import { captureTree, copyTree } from './copy-tree.ts';

interface DirDriverDeps extends Omit<TreeDriverDeps, 'trees'> {
  /** The member's own directory for pools. */
  readonly directory: string;
}

const noQuotas =
  'the file system of this dir pool has no project quotas; mount it (ext4 or XFS) with prjquota, omit the size, use a btrfs pool, or set spec.dir.optionalQuotas of the pool to leave sizes unenforced';
const noProject =
  'it was created without its own project quota; take a snapshot and restore it to add one. The pool itself must not be in a project';

/** Plain directories: each volume and each snapshot is a full copy, stored with its container's shifted IDs. */
export function createDirDriver(deps: DirDriverDeps): StorageDriver {
  // The `DirectoryTreeBackend` methods get only a path, so each driver call first records here whether its pool sets `optionalQuotas`.
  const isOptionalIn = new Map<string, boolean>();
  const note = (pool: PoolRef): PoolRef => {
    isOptionalIn.set(pool.source, pool.settings?.dir?.optionalQuotas === true);
    return pool;
  };
  const mayLackQuota = (directory: string): boolean =>
    [...isOptionalIn].some(([source, isOptional]) => isOptional && isWithin(directory, source));
  const tools = { ...deps, trees: createDirectories(deps, mayLackQuota) };
  const driver = createTreeDriver(tools);
  return {
    name: 'dir',
    defaultSource: join,
    ...driver,
    async apply(pool, step, signal, report) {
      await driver.apply(note(pool), step, signal, report);
      // A removal that is interrupted at its very end leaves an empty directory without a marker. It is removed only at the
      // default location, which certainly belongs to Muster.
      if (step.action === 'deletePool' && pool.source === join(deps.directory, pool.name))
        await deps.files.run('sh', ['-c', 'rmdir -- "$1" 2>/dev/null || :', 'remove', pool.source], signal);
    },
    send: (pool, sending, signal) => sendTree(tools, pool, sending, signal),
    receive: (pool, reception, signal, report) => receiveTree(tools, note(pool), reception, signal, report),
  };
}

function createDirectories(
  deps: DirDriverDeps,
  mayLackQuota: (directory: string) => boolean,
): DirectoryTreeBackend {
  const { files } = deps;
  const make: DirectoryTreeBackend['make'] = async (directory, signal) => {
    await files.run(diskProgram, ['project', directory], signal);
  };
  const limit: DirectoryTreeBackend['limit'] = async (directory, sizeBytes, signal) => {
    // The kernel treats 0 as no limit.
    const bytes = sizeBytes === undefined ? 0 : Math.max(1, sizeBytes);
    const answer = (await files.run(diskProgram, ['limit', directory, `${bytes}`], signal)).trim();
    if (answer === '' || sizeBytes === undefined || (answer !== 'no-project' && mayLackQuota(directory)))
      return;
    throw new HostError(
      'NotSupported',
      `limiting ${directory}: ${answer === 'no-project' ? noProject : noQuotas}`,
    );
  };
  return {
    areCopiedAtOnce: false,
    rootOf: ({ base }) => base,
    make,
    copy: (from, directory, own, signal, replaced) =>
      copyTree(deps, { from, directory, own, replaced }, signal),
    capture: (from, directory, own, writers, signal) =>
      captureTree(deps, { from, directory, own }, writers, signal),
    limit,
    async tryLimit(directory, signal) {
      await limit(directory, 1, signal);
      await limit(directory, undefined, signal);
    },
    async remove(directory, signal) {
      // File systems that are mounted below the directory are left untouched.
      await files.run(diskProgram, ['remove', directory], signal, stallTimeoutMs);
    },
  };
}
