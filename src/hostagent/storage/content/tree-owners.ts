import { join } from 'node:path';
import {
  idCountFromOwnerGid,
  minIdCount,
  ownerGidOfIdRange,
  idMapFromOwner,
  type IdMap,
} from '../../exec/id-map.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-container-root.ts';
import type { TreeDriverDeps } from './trees.ts';

export type OwnerTools = Pick<TreeDriverDeps, 'files' | 'idMap'>;

/** The IDs of a volume that belongs to no single container. Each container sees its files through an idmapped mount. */
export const sharedVolumeIdMap: IdMap = { base: 0, count: 65_536 };

/** Reads the ID map that `setTreeOwner` has recorded on a volume's directory, possibly on another host. */
export async function readRecordedIdMap(
  files: PoolFiles,
  directory: string,
  signal: AbortSignal,
): Promise<IdMap> {
  const answer = await files.run('stat', ['--format=%u %g', '--', directory], signal);
  const [base = 0, group = 0] = answer.split(' ').map(Number);
  return base === sharedVolumeIdMap.base
    ? sharedVolumeIdMap
    : { base, count: idCountFromOwnerGid(base, group) };
}

export async function readOwnerIds(
  { files, idMap }: OwnerTools,
  directory: string,
  signal: AbortSignal,
): Promise<IdMap> {
  const { base, count } = await readRecordedIdMap(files, directory, signal);
  return base === sharedVolumeIdMap.base ? sharedVolumeIdMap : idMapFromOwner(idMap, base, count);
}

/** Works for any pool: some store files with shifted IDs, and others with the IDs that the container sees. */
export async function readTreeOwnership(
  deps: OwnerTools,
  directory: string,
  signal: AbortSignal,
): Promise<OwnedTree> {
  const [own, root] = await Promise.all([
    readOwnerIds(deps, directory, signal),
    deps.files.run('stat', ['--format=%u', '--', join(directory, 'rootfs')], signal),
  ]);
  const storedAs = Number(root) < own.base ? 0 : own.base;
  return { directory, owner: own.base, ids: fileAccessIdMapOf(own, deps.idMap), storedAs };
}

/** Returns the IDs under which a volume's files are accessed. For a shared volume, that is never the host's root. */
export function fileAccessIdMapOf(own: IdMap, all: IdMap): IdMap {
  return own.base === sharedVolumeIdMap.base ? { base: all.base, count: own.count } : own;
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
  return `${base}:${ownerGidOfIdRange({ base, count })}`;
}
