import { join } from 'node:path';
import { countIds, fewestIds, groupOfIds, idsOfOwner, type IdMap } from '../../id-map.ts';
import { diskProgram } from '../disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-root-of.ts';
import type { TreeDriverDeps } from './trees.ts';

export type OwnerTools = Pick<TreeDriverDeps, 'files' | 'idMap'>;

/** Nobody's in particular: each container's mount shows them as its own. */
export const sharedIds: IdMap = { base: 0, count: 65_536 };

/** What `giveTo` has recorded on the directory of a volume, perhaps on another host. */
export async function readMark(files: PoolFiles, directory: string, signal: AbortSignal): Promise<IdMap> {
  const answer = await files.run('stat', ['--format=%u %g', '--', directory], signal);
  const [base = 0, group = 0] = answer.split(' ').map(Number);
  return base === sharedIds.base ? sharedIds : { base, count: countIds(base, group) };
}

export async function readIds(
  { files, idMap }: OwnerTools,
  directory: string,
  signal: AbortSignal,
): Promise<IdMap> {
  const { base, count } = await readMark(files, directory, signal);
  return base === sharedIds.base ? sharedIds : idsOfOwner(idMap, base, count);
}

/** Of any pool: some store files with the ids of the container, and some with those that they have inside. */
export async function readOwned(
  deps: OwnerTools,
  directory: string,
  signal: AbortSignal,
): Promise<OwnedTree> {
  const [own, root] = await Promise.all([
    readIds(deps, directory, signal),
    deps.files.run('stat', ['--format=%u', '--', join(directory, 'rootfs')], signal),
  ]);
  const storedAs = Number(root) < own.base ? 0 : own.base;
  return { directory, owner: own.base, ids: workerOf(own, deps.idMap), storedAs };
}

/** Who works with the files of a volume: of a shared one nobody in particular, and never root of the host. */
export function workerOf(own: IdMap, all: IdMap): IdMap {
  return own.base === sharedIds.base ? { base: all.base, count: own.count } : own;
}

export async function giveTo(
  files: PoolFiles,
  ids: Partial<IdMap> & Pick<IdMap, 'base'>,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  await files.run(diskProgram, ['give', directory, formatOwner(ids)], signal);
}

export function formatOwner({ base, count = fewestIds }: Partial<IdMap> & Pick<IdMap, 'base'>): string {
  return `${base}:${groupOfIds({ base, count })}`;
}
