import { join } from 'node:path';
import type { Command } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import { minIdCount, maxIds } from '../../exec/id-map.ts';
import { foreignMountDirectory, diskProgram, withForeignNamespaceMount } from '../../exec/disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-container-root.ts';
import { copyTimeoutMs } from './copy-files.ts';
import type { TreeCopyRequirements } from './tree-copy-requirements.ts';

/** Keyed by the kinds of `native/muster-disk/audit.c`. Each `cause` is the start of an error message. */
type Findings = ReadonlyMap<string, { readonly cause: string; readonly detail: string }>;

const privilegedKinds = ['attribute', 'device', 'flags'];

/** Returns what is needed to copy the tree. Throws `NotSupported` if no method can copy it. */
export async function scanCopyRequirements(
  files: PoolFiles,
  tree: OwnedTree,
  signal: AbortSignal,
): Promise<TreeCopyRequirements> {
  const { directory, owner, ids, storedAs } = tree;
  // Only trees with unshifted IDs can hold a privileged container's files.
  const isShifted = storedAs !== 0;
  const base = isShifted && ids.count === minIdCount ? undefined : storedAs;
  const found = await audit(files, describeAudit(directory, base), signal);
  const highestId = Number(found.get('id')?.detail ?? 0);
  const needsArchive = found.has('deep') || (found.has('flags') && !isShifted);
  // cp and rsync tolerate the nodes in /dev, but tar fails on them.
  const kinds = isShifted ? [] : [...privilegedKinds, ...(needsArchive ? ['dev'] : [])];
  const privileged = kinds.find((kind) => found.has(kind));
  const isAboveMap = !isShifted && highestId >= (owner === 0 ? maxIds : ids.count);
  return {
    highestId: isShifted ? Math.min(highestId, ids.count - 1) : highestId,
    isPrivileged: privileged !== undefined || isAboveMap,
    needsArchive,
    cause: found.get(privileged ?? 'id')?.cause ?? '',
  };
}

/**
 * Throws if a container's tree in another process's mount namespace cannot be adopted (imported). Adoption copies it with only
 * an unprivileged container's rights.
 */
export async function requireAdoptable(
  files: PoolFiles,
  { pid, directory, base }: { readonly pid: number; readonly directory: string; readonly base: number },
  signal: AbortSignal,
): Promise<void> {
  const found = await audit(
    files,
    withForeignNamespaceMount({ pid, directory }, describeAudit(foreignMountDirectory, base)),
    signal,
  );
  const hasHighId = Number(found.get('id')?.detail) >= minIdCount;
  const kinds = [...privilegedKinds, 'deep', ...(hasHighId ? ['id'] : [])];
  const [cause] = kinds.flatMap((kind) => found.get(kind)?.cause ?? []);
  if (cause !== undefined)
    throw new HostError('NotSupported', `${cause}, which adoption cannot keep; change or remove the file`);
}

function describeAudit(directory: string, base: number | undefined): Command {
  const args = ['audit', join(directory, 'rootfs'), ...(base === undefined ? [] : [`${base}`])];
  return { program: diskProgram, args };
}

async function audit(files: PoolFiles, { program, args }: Command, signal: AbortSignal): Promise<Findings> {
  const answer = await files.run(program, args, signal, copyTimeoutMs);
  const found: Findings = new Map(
    [...answer.matchAll(/([^\n]*)\n([^\n]*)\n([^\n]*)\n/g)].map(([, kind = '', path = '', detail = '']) => [
      kind,
      { detail, cause: `cannot copy ${path}: ${describeFinding(kind, detail)}` },
    ]),
  );
  const tooLong = found.get('path');
  if (tooLong === undefined) return found;
  throw new HostError(
    'NotSupported',
    `${tooLong.cause}; shorten it, and delete any snapshots that contain it`,
  );
}

function describeFinding(kind: string, detail: string): string {
  const descriptions: Readonly<Record<string, string>> = {
    id: `its owner, group or ACL has ID ${detail}`,
    attribute: `it has the extended attribute ${detail}`,
    flags: 'it is immutable or append-only',
    deep: 'its path is longer than 3,500 bytes',
    path: 'its path is longer than 65,536 bytes or 4,096 levels',
  };
  return descriptions[kind] ?? 'it is a device node';
}
