import { join } from 'node:path';
import { idsOfOwner, type IdMap } from '../../id-map.ts';
import { diskProgram } from '../disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-root-of.ts';
import type { StoredTree } from './copy-files.ts';
import type { TreeDriverDeps } from './trees.ts';

export type OwnerTools = Pick<TreeDriverDeps, 'files' | 'idMap'>;

/** Nobody's in particular: each container's mount shows them as its own. */
export const sharedIds: IdMap = { base: 0, count: 65_536 };

export async function readIds(
  { files, idMap }: OwnerTools,
  folder: string,
  signal: AbortSignal,
): Promise<IdMap> {
  const owner = Number(await files.run('stat', ['--format=%u', '--', folder], signal));
  return owner === sharedIds.base ? sharedIds : idsOfOwner(idMap, owner);
}

/** Of any pool: some store files with the ids of the container, and some with those that they have inside. */
async function readStored(
  { files, idMap }: OwnerTools,
  folder: string,
  signal: AbortSignal,
): Promise<StoredTree> {
  const args = ['--format=%u', '--', folder, join(folder, 'rootfs')];
  const [owner = 0, root = 0] = (await files.run('stat', args, signal)).trim().split('\n').map(Number);
  return { folder, root: root < idMap.base ? 0 : owner };
}

export async function readOwned(deps: OwnerTools, folder: string, signal: AbortSignal): Promise<OwnedTree> {
  const [own, { root }] = await Promise.all([
    readIds(deps, folder, signal),
    readStored(deps, folder, signal),
  ]);
  return { folder, owner: own.base, ids: workerOf(own, deps.idMap), storedAs: root };
}

/** Who works with the files of a volume: of a shared one nobody in particular, and never root of the host. */
export function workerOf(own: IdMap, all: IdMap): IdMap {
  return own.base === sharedIds.base ? { base: all.base, count: own.count } : own;
}

export async function giveTo(
  files: PoolFiles,
  { base }: Pick<IdMap, 'base'>,
  folder: string,
  signal: AbortSignal,
): Promise<void> {
  await files.run(diskProgram, ['give', folder, `${base}`], signal);
}
