import { dirname, join } from 'node:path';
import type { CommandRunner } from '../../exec/command.ts';
import { diskProgram, sealedIn, showAs, showWithoutLinks, withIds } from '../disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-root-of.ts';

export const copyMs = 60 * 60_000;

/** Keeps a large copy from delaying every other flush: see `native/muster-pace/muster-pace.c`. */
const paceLibrary = join(dirname(diskProgram), 'muster-pace');

/** Call this before a copy gets its final name. Otherwise a power failure could leave empty files under that name. */
export async function flushFiles(files: PoolFiles, directory: string, signal: AbortSignal): Promise<void> {
  await files.run('sync', ['-f', '--', directory], signal, copyMs);
}

// Files that vanish while an instance runs are left out of the copy. It still fails if cp was killed, or if the
// whole tree was deleted, which is detectable because a tree is renamed before its files are removed.
const copyScript = `
problems=$(LD_PRELOAD=$3 cp -a -u --reflink=auto -T -- "$1" "$2" 2>&1) || {
  code=$?
  [ $code = 1 ] || { echo "cp ended with $code" >&2; exit 1; }
  others=$(printf '%s\\n' "$problems" |
    grep -v -e ': No such file or directory$' -e ': Too many levels of symbolic links$' \\
      -e ', as it was replaced while being copied$' -e '^ERROR: ld.so: ') &&
    printf '%s\\n' "$others" >&2 && exit 1
}
[ -d "$1" ] || { echo "$1 was deleted while it was copied" >&2; exit 1; }
[ -d "$2/rootfs" ] || { echo "$1 has no root file system" >&2; exit 1; }
`;

const stateScript = 'exec find "$1" -mindepth 1 -maxdepth 1 ! -name rootfs -exec cp -a -t "$2" -- {} +';

export interface Copying {
  readonly from: Pick<OwnedTree, 'directory' | 'storedAs'>;
  /** The copy runs with this tree's privileges. */
  readonly to: OwnedTree;
}

/**
 * Copies a directory's contents into an existing directory, and skips files that are up to date. It enters no
 * mount, and follows no symlink that the container's root places in its way.
 */
export function copyFiles(commands: CommandRunner, copying: Copying, signal: AbortSignal): Promise<void> {
  return copy(commands, copyScript, copying, signal);
}

/** Copies only what lies beside `rootfs/`, such as the state of a TPM. */
export function copyState(commands: CommandRunner, copying: Copying, signal: AbortSignal): Promise<void> {
  return copy(commands, stateScript, copying, signal);
}

async function copy(
  commands: CommandRunner,
  script: string,
  { from, to }: Copying,
  signal: AbortSignal,
): Promise<void> {
  const words = ['sh', '-c', script, 'copy', from.directory, to.directory, paceLibrary];
  const stored = { base: from.storedAs };
  const [written, ids] =
    to.isHostRoot === true
      ? [sealedIn(to.directory, words), { ...to.ids, ...stored }]
      : [showAs(withIds(to.ids, words), to.directory, { base: to.storedAs }, to.ids), to.ids];
  await commands.run(
    { ...showWithoutLinks(written, from.directory, stored, ids), timeoutMs: copyMs },
    signal,
  );
}
