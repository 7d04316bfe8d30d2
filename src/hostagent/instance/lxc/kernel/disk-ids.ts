import { dirname } from 'node:path';
import { HostError, hostErrorFrom } from '../../../exec/host-error.ts';
import {
  idCountFromOwnerGid,
  idMapFromOwner,
  maxIds,
  roundIdCount,
  type IdMap,
} from '../../../exec/id-map.ts';
import type { IdRangeAllocator } from '../../../storage/id-range-allocator.ts';
import type { RuntimeSpec } from '../../driver.ts';
import type { InstanceHost } from '../../instance-host.ts';
import type { LxcTools } from '../lxc-tools.ts';

export interface DiskIds {
  readonly ids: IdMap;
  /** The on-disk owner of the files of the container's root. */
  readonly storedAs: number;
}

export interface DiskIdsDeps {
  readonly host: InstanceHost;
  readonly tools: LxcTools;
  /** Holds the range of a container whose disk has none, under the container's name. */
  readonly ranges: Pick<IdRangeAllocator, 'release' | 'take'>;
}

/** Reads the IDs from the owner of the volume's directory. A disk without a range of its own gets the host's whole map. */
export async function readDiskIds(
  { host, tools }: DiskIdsDeps,
  { name, rootfs }: RuntimeSpec,
  signal: AbortSignal,
): Promise<DiskIds> {
  const owners = await tools.readOwners([dirname(rootfs), rootfs], signal).catch((error: unknown) => {
    signal.throwIfAborted();
    throw hostErrorFrom(error, `opening the root file system of ${name}: looking at ${rootfs}`);
  });
  const [owner = 0, group = 0, root = 0] = owners;
  const ids = idMapFromOwner(host.idMap, owner, idCountFromOwnerGid(owner, group));
  return { ids, storedAs: root < ids.base ? 0 : ids.base };
}

/** Returns the IDs that a container starts with. Those of an unprivileged one are its own. */
export async function takeStartIds(
  deps: DiskIdsDeps,
  spec: RuntimeSpec,
  signal: AbortSignal,
): Promise<DiskIds> {
  const { name, isPrivileged, idCount } = spec;
  const { ids, storedAs } = await readDiskIds(deps, spec, signal);
  if (isPrivileged === true) {
    if (storedAs === 0) return { ids: { ...ids, base: 0 }, storedAs };
    throw new HostError(
      'NotSupported',
      `starting container ${name} as privileged: the files on its disk have shifted owners; recreate it, or copy it into a btrfs pool`,
    );
  }
  const own = ids.base === deps.host.idMap.base ? await takeRange(deps, spec, storedAs, signal) : ids;
  if (idCount === undefined || idCount <= own.count)
    return { ids: { base: own.base, count: idCount ?? own.count }, storedAs };
  throw new HostError(
    'NotSupported',
    `starting container ${name}: security.idmap.size is ${idCount}, but its disk was created with ${own.count} IDs; lower it, or use "muster copy" to get a disk with more`,
  );
}

/**
 * For a disk that was created for a privileged container, or by the first release. The range is not written to the disk, so
 * that its snapshots, moves and backups still keep a privileged container's files.
 */
async function takeRange(
  { ranges, tools }: DiskIdsDeps,
  { name, rootfs, idCount }: RuntimeSpec,
  storedAs: number,
  signal: AbortSignal,
): Promise<IdMap> {
  if (idCount !== undefined) return ranges.take(name, roundIdCount(idCount));
  const { id, path } = await tools.findHighestId(rootfs, storedAs, signal);
  if (id < maxIds) return ranges.take(name, roundIdCount(id + 1));
  throw new HostError(
    'NotSupported',
    `starting container ${name}: ${path} belongs to ID ${id}, but an unprivileged container has at most ${maxIds} IDs; set security.idmap.size to start it with such files shown as owned by nobody`,
  );
}
