import { basename, join } from 'node:path';
import { HostError } from '../../exec/host-error.ts';
import { ownerOfVolume, parseInstanceHostName } from '../../instance/names.ts';
import { findObstacle } from '../content/audit-tree.ts';
import { copyFiles, copyFilesAsHostRoot, copyMs, flushFiles } from '../content/copy-files.ts';
import type { StorageDriver } from '../driver.ts';
import { receiveTree } from '../../transfer/receive-tree.ts';
import { sendTree } from '../../transfer/send-tree.ts';
import { diskProgram } from '../disk-program.ts';
import { createTreeDriver } from '../tree-driver.ts';
import { sharedIds, workerOf } from '../content/tree-owners.ts';
import type { TreeDriverDeps, Trees } from '../content/trees.ts';

interface DirDriverDeps extends Omit<TreeDriverDeps, 'trees'> {
  /** The member's own folder for pools. */
  readonly directory: string;
}

const removalMs = 10 * 60_000;
const noQuotas =
  'the file system of this dir pool enforces no project quotas; mount it (ext4 or XFS) with prjquota, leave out the size, or take a pool on btrfs';
const noProject =
  'it was made without a project quota of its own; take a snapshot and restore it to give it one. The pool itself must not lie in a project';

/** Plain folders: each volume and each snapshot is a full copy, stored with the ids of its container. */
export function createDirDriver(deps: DirDriverDeps): StorageDriver {
  const tools = { ...deps, trees: createFolders(deps) };
  const driver = createTreeDriver(tools);
  return {
    ...{ name: 'dir', defaultSource: join },
    ...driver,
    async apply(pool, step, signal, tell) {
      await driver.apply(pool, step, signal, tell);
      // A removal that was cut off at its very end leaves an empty folder without a mark. Only here is that surely ours.
      if (step.action === 'deletePool' && pool.source === join(deps.directory, pool.name))
        await deps.files.run('sh', ['-c', 'rmdir -- "$1" 2>/dev/null || :', 'remove', pool.source], signal);
    },
    send: (pool, sending, signal) => sendTree(tools, pool, sending, signal),
    receive: (pool, reception, signal, tell) => receiveTree(tools, pool, reception, signal, tell),
  };
}

/** Whether the folder is the root disk of an instance, or a snapshot of one. */
function isRootDisk(folder: string): boolean {
  const [volume = ''] = basename(folder).split('@');
  return parseInstanceHostName(ownerOfVolume(volume)) !== undefined;
}

function createFolders({
  commands,
  files,
  idMap,
}: Pick<TreeDriverDeps, 'commands' | 'files' | 'idMap'>): Trees {
  const make: Trees['make'] = async (folder, signal) => {
    await files.run(diskProgram, ['project', folder], signal);
  };
  const limit: Trees['limit'] = async (folder, sizeBytes, signal) => {
    // To the kernel 0 is no limit.
    const bytes = sizeBytes === undefined ? 0 : Math.max(1, sizeBytes);
    const answer = (await files.run(diskProgram, ['limit', folder, `${bytes}`], signal)).trim();
    if (answer === '' || sizeBytes === undefined) return;
    throw new HostError(
      'NotSupported',
      `limiting ${folder}: ${answer === 'no-project' ? noProject : noQuotas}`,
    );
  };
  return {
    areCopiedAtOnce: false,
    rootOf: ({ base }) => base,
    make,
    async copy(from, folder, own, signal, replaced) {
      const root = Number(await files.run('stat', ['--format=%u', '--', from], signal));
      const ids = workerOf(own, idMap);
      const obstacle = await findObstacle(files, { folder: from, storedAs: root, ids }, signal);
      // Only the root disk of a privileged container is copied unconfined. Unprivileged ones write to custom volumes too.
      const isPrivileged = own.base === sharedIds.base && isRootDisk(from);
      if (obstacle !== undefined && !(obstacle.isPrivileged && isPrivileged)) throw obstacle.error;
      await make(folder, signal);
      if (replaced === undefined) await files.run('chown', [`${own.base}:${own.base}`, '--', folder], signal);
      else await files.run(diskProgram, ['reuse', from, replaced, folder], signal, copyMs);
      const trees = { from: { folder: from, root }, to: { folder, root: own.base } };
      if (obstacle === undefined) await copyFiles(commands, { ...trees, ids }, signal);
      else await copyFilesAsHostRoot(commands, { from, to: folder, ids: own }, signal);
      await flushFiles(files, folder, signal);
    },
    limit,
    async tryLimit(folder, signal) {
      await limit(folder, 1, signal);
      await limit(folder, undefined, signal);
    },
    async remove(folder, signal) {
      // What somebody mounted below it is theirs.
      await files.run(diskProgram, ['remove', folder], signal, removalMs);
    },
  };
}
