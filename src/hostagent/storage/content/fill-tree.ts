import { join } from 'node:path';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { stallTimeoutMs } from '../../exec/command.ts';
import { isHostError } from '../../exec/host-error.ts';
import { minIdCount, type IdMap } from '../../exec/id-map.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import type { PoolRef, VolumeImage, VolumeOrigin } from '../driver.ts';
import { volumesOf } from '../pool-files.ts';
import { scanCopyRequirements } from './scan-copy-requirements.ts';
import { flushFiles } from './copy-files.ts';
import { readImageSubvolumes, recreateSubvolumes } from './subvolumes.ts';
import { trackCopyProgress } from './track-copy.ts';
import { findEntry, inspectPool, nameImage, nameSnapshot, withTemporaryEntry } from './tree-entries.ts';
import { setTreeOwner, fileAccessIdMapOf } from './tree-owners.ts';
import {
  privilegeLimitOf,
  exceedsDefaultPrivileges,
  defaultPrivilegeLimit,
  type PrivilegeLimit,
  addWritePrivileges,
} from './tree-rights.ts';
import type { TreeDriver } from './trees.ts';
import { findUnpackLimitError, unpackWithinLimit } from './unpack-limit.ts';
import { isWorthCaching, unpackImageOrStream } from './unpack-origin.ts';

interface Filling {
  readonly from: VolumeOrigin;
  readonly draft: string;
  readonly own: IdMap;
  readonly entries: readonly string[];
  /** The directory will hold the disk of a VM or block volume: see `DirectoryTreeBackend.make`. */
  readonly isForDisk?: boolean;
}

export async function populateVolumeTree(
  deps: TreeDriver,
  pool: PoolRef,
  { from, draft, own, entries, isForDisk = false }: Filling,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { files, trees } = deps;
  switch (from.kind) {
    case 'image':
      await fillFromImage(deps, pool, { from, draft, own, entries, isForDisk }, report, signal);
      return;
    case 'nothing': {
      const rootfs = join(draft, 'rootfs');
      await trees.make(draft, signal, isForDisk);
      await files.run('mkdir', ['--', rootfs], signal);
      await files.run('chown', [`${trees.rootOf(own)}:${trees.rootOf(own)}`, '--', rootfs], signal);
      await files.run('sync', ['--', rootfs, draft], signal, stallTimeoutMs);
      return;
    }
    case 'snapshot':
    case 'volume': {
      const origin = findEntry(pool, entries, from.kind === 'volume' ? from.volume : nameSnapshot(from));
      using _ = trackCopyProgress(deps, { from: origin, to: draft }, report);
      await trees.copy(origin, draft, own, signal);
    }
  }
}

async function fillFromImage(
  deps: TreeDriver,
  pool: PoolRef,
  { from, draft, own, entries, isForDisk = false }: Filling & Pick<KeptImage, 'from'>,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { image } = from;
  const allowance = privilegeLimitOf(own, own.base === 0 && image.isTrusted === true);
  if (deps.trees.areCopiedAtOnce && isWorthCaching(image)) {
    const name = nameImage(from.digest);
    const kept = entries.includes(name)
      ? findEntry(pool, entries, name)
      : await cacheImage(
          deps,
          pool,
          { from, isForDisk, ids: { ...own, count: minIdCount } },
          report,
          signal,
        ).catch((error: unknown) => {
          // All tenants get copies of a cached image, so an image that needs more privileges is unpacked for each volume.
          if (isHostError(error, 'NotSupported') && exceedsDefaultPrivileges(allowance)) return undefined;
          throw error;
        });
    // If the cached image looks too large, it is unpacked as without a cache, and the pool's quota decides:
    // it may fit when compressed.
    if (kept !== undefined && (await findUnpackLimitError(deps.files, kept, image, signal)) === undefined)
      return deps.trees.copy(kept, draft, own, signal);
  }
  await unpack(deps, { image, directory: draft, ids: own, allowance, isForDisk }, report, signal);
}

interface Unpacking {
  readonly image: VolumeImage;
  readonly directory: string;
  /** The IDs that will own the files. */
  readonly ids: IdMap;
  readonly allowance: PrivilegeLimit;
  readonly isForDisk: boolean;
}

async function unpack(
  deps: TreeDriver,
  { image, directory, ids, allowance, isForDisk }: Unpacking,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const hasDisk = isForDisk || image.compression === 'disk' || image.stream?.disk !== undefined;
  await deps.trees.make(directory, signal, hasDisk);
  const target = {
    directory,
    ids: fileAccessIdMapOf(ids, deps.idMap),
    storedAs: deps.trees.rootOf(ids),
    allowance,
  };
  await unpackWithinLimit(
    image,
    (sizeBytes) => deps.trees.limit(directory, sizeBytes, signal),
    () => unpackImageOrStream(deps, image, target, report, signal),
  );
  const subvolumes =
    deps.trees.hasSubvolumes && !hasDisk ? await readImageSubvolumes(image, signal) : undefined;
  if (subvolumes !== undefined && subvolumes.length > 0) {
    const tree = { ...target, owner: target.storedAs };
    const needs = await scanCopyRequirements(deps.files, tree, signal);
    await recreateSubvolumes(deps.sessions, addWritePrivileges(tree, needs, allowance), subvolumes, signal);
  }
  await flushFiles(deps.files, directory, signal);
}

interface KeptImage {
  readonly from: Extract<VolumeOrigin, { kind: 'image' }>;
  readonly ids: IdMap;
  readonly isForDisk: boolean;
}

/** Returns the directory of the cached image that volumes are copied from. The first caller that needs it unpacks it. */
async function cacheImage(
  deps: TreeDriver,
  pool: PoolRef,
  { from: { digest, image }, ids, isForDisk }: KeptImage,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<string> {
  const { files, unpacking } = deps;
  const name = nameImage(digest);
  const path = join(volumesOf(pool), name);
  for (;;) {
    const other = unpacking.get(path);
    if (other === undefined) break;
    // The other caller's job may be cancelled, in which case one of the waiting callers unpacks the image.
    const ended = other.catch(() => undefined);
    await raceWithAbort(ended, signal);
  }
  const make = async (): Promise<void> => {
    const { entries } = await inspectPool(files, pool, signal);
    if (entries.includes(name)) return;
    await withTemporaryEntry(deps, pool, { name, entries }, signal, async (draft) => {
      await unpack(
        deps,
        { image, directory: draft, ids, allowance: defaultPrivilegeLimit, isForDisk },
        report,
        signal,
      );
      await setTreeOwner(files, { base: 0 }, draft, signal);
      await files.run('mv', ['-T', '--', draft, path], signal);
    });
  };
  const made = make();
  unpacking.set(path, made);
  try {
    await made;
    return path;
  } finally {
    unpacking.delete(path);
  }
}
