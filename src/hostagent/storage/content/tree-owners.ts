import { join } from 'node:path';
import { countIds, minIdCount, groupOfIds, idsOfOwner, type IdMap } from '../../id-map.ts';
import { diskProgram } from '../disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-root-of.ts';
import type { TreeDriverDeps } from './trees.ts';

export type OwnerTools = Pick<TreeDriverDeps, 'files' | 'idMap'>;

/** The IDs of a volume that belongs to no single container. Each container sees its files through an idmapped mount. */
export const sharedIds: IdMap = { base: 0, count: 65_536 };

/** Reads the ID map that `setTreeOwner` has recorded on a volume's directory, possibly on another host. */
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

/** Works for any pool: some store files with shifted IDs, and others with the IDs that the container sees. */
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

/** Returns the IDs under which a volume's files are accessed. For a shared volume, that is never the host's root. */
export function workerOf(own: IdMap, all: IdMap): IdMap {
  return own.base === sharedIds.base ? { base: all.base, count: own.count } : own;
}

export async function setTreeOwner(
  files: PoolFiles,
  ids: Partial<IdMap> & Pick<IdMap, 'base'>,
  directory: string,
  signal: AbortSignal,
): Promise<void> {
  await files.run(diskProgram, ['give', directory, formatOwner(ids)], signal);
}

export function formatOwner({ base, count = minIdCount }: Partial<IdMap> & Pick<IdMap, 'base'>): string {
  return `${base}:${groupOfIds({ base, count })}`;
}
