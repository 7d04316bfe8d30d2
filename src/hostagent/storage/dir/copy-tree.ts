import { isDeepStrictEqual } from 'node:util';
import type { IdMap } from '../../exec/id-map.ts';
import type { OwnedTree } from '../content/as-container-root.ts';
import { scanCopyRequirements } from '../content/scan-copy-requirements.ts';
import {
  copyChanges,
  copyFiles,
  copyTimeoutMs,
  copyFilesBesideRootfs,
  flushFiles,
  precopyFiles,
} from '../content/copy-files.ts';
import { extractTree } from '../content/extract-archive.ts';
import { archiveTree } from '../content/pack-tree.ts';
import type { TreeCopyRequirements } from '../content/tree-copy-requirements.ts';
import { setTreeOwner, readTreeOwnership, fileAccessIdMapOf } from '../content/tree-owners.ts';
import {
  privilegeLimitOf,
  addWritePrivileges,
  addReadPrivileges,
  copyPrivilegesFor,
} from '../content/tree-rights.ts';
import type { TreeDriverDeps } from '../content/trees.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { VolumeWriters } from '../driver.ts';

type CopyDeps = Omit<TreeDriverDeps, 'trees'>;

interface Copy {
  readonly from: string;
  readonly directory: string;
  readonly own: IdMap;
  readonly replaced?: string | undefined;
}

interface Survey {
  readonly from: OwnedTree;
  readonly to: OwnedTree;
  readonly needs: TreeCopyRequirements;
}

/** See `DirectoryTreeBackend.copy`. */
export async function copyTree(deps: CopyDeps, copy: Copy, signal: AbortSignal): Promise<void> {
  await copyAll(deps, copy, await survey(deps, copy, signal), signal);
  await flushFiles(deps.files, copy.directory, signal);
}

/** Copies a tree while its writers run, and pauses them only for the files that have changed meanwhile. */
export async function captureTree(
  deps: CopyDeps,
  copy: Copy,
  writers: VolumeWriters,
  signal: AbortSignal,
): Promise<void> {
  const { commands, files } = deps;
  const first = writers.wantsPrecopy ? await precopy(deps, copy, signal) : undefined;
  const finish = async (): Promise<void> => {
    const last = await survey(deps, copy, signal);
    if (!last.needs.needsArchive && isDeepStrictEqual(first?.to, last.to))
      return copyChanges(commands, last, signal);
    // The tree has gained a file that the first pass had no way to copy.
    if (first !== undefined) await files.run(diskProgram, ['remove', copy.directory], signal, copyTimeoutMs);
    await copyAll(deps, copy, last, signal);
  };
  await writers.pause(finish, { isAtomic: false });
  await flushFiles(files, copy.directory, signal);
}

/** Returns undefined for a tree that can be copied only as a whole. */
async function precopy(deps: CopyDeps, copy: Copy, signal: AbortSignal): Promise<Survey | undefined> {
  const { commands, files } = deps;
  const found = await survey(deps, copy, signal);
  if (found.needs.needsArchive) return undefined;
  await files.run(diskProgram, ['project', copy.directory], signal);
  await setTreeOwner(files, copy.own, copy.directory, signal);
  await precopyFiles(commands, found, signal);
  return found;
}

async function survey(
  deps: CopyDeps,
  { from: origin, directory, own }: Copy,
  signal: AbortSignal,
): Promise<Survey> {
  const from = await readTreeOwnership(deps, origin, signal);
  const needs = await scanCopyRequirements(deps.files, from, signal);
  const draft = { directory, owner: own.base, storedAs: own.base, ids: fileAccessIdMapOf(own, deps.idMap) };
  return { from, needs, to: addWritePrivileges(draft, needs, privilegeLimitOf(own, own.base === 0)) };
}

async function copyAll(
  { commands, files, sessions }: CopyDeps,
  { directory, own, replaced }: Copy,
  { from, to, needs }: Survey,
  signal: AbortSignal,
): Promise<void> {
  await files.run(diskProgram, ['project', directory], signal);
  if (replaced === undefined || needs.needsArchive) await setTreeOwner(files, own, directory, signal);
  else await files.run(diskProgram, ['reuse', from.directory, replaced, directory], signal, copyTimeoutMs);
  if (needs.needsArchive) {
    const source = addReadPrivileges(from, copyPrivilegesFor(needs));
    await extractTree(sessions, to, (until) => archiveTree(sessions, source, until), signal);
    await copyFilesBesideRootfs(commands, { from, to }, signal);
  } else await copyFiles(commands, { from, to }, signal);
}
