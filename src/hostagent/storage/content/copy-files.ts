import type { CommandRunner } from '../../exec/command.ts';
import type { IdMap } from '../../id-map.ts';
import { showAs, showWithoutLinks, withIds } from '../disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';

/** A volume or a snapshot, with the user that files of root inside are stored with. */
export interface StoredTree {
  readonly folder: string;
  readonly root: number;
}

export const copyMs = 60 * 60_000;

/** Before a copy gets its name: a power failure would leave that to files that are empty. */
export async function flushFiles(files: PoolFiles, folder: string, signal: AbortSignal): Promise<void> {
  await files.run('sync', ['-f', '--', folder], signal, copyMs);
}

// Files come and go while an instance runs: those that went meanwhile are no part of the copy. That excuses neither a cp
// that was killed, nor a tree that went as a whole, which loses its name before its first file.
const copyScript = `
problems=$(cp -a -u --reflink=auto --one-file-system -T -- "$1" "$2" 2>&1) || {
  code=$?
  [ $code = 1 ] || { echo "cp ended with $code" >&2; exit 1; }
  others=$(printf '%s\\n' "$problems" |
    grep -v -e ': No such file or directory$' -e ': Too many levels of symbolic links$' \\
      -e ', as it was replaced while being copied$') &&
    printf '%s\\n' "$others" >&2 && exit 1
}
[ -d "$1" ] || { echo "$1 was deleted while it was copied" >&2; exit 1; }
[ -d "$2/rootfs" ] || { echo "$1 has no root file system" >&2; exit 1; }
`;

/**
 * Copies what one folder holds into another one that is there, but for files that it has with the same time. It is done as root of a container that has the ids, and
 * follows no link that root inside puts in its way.
 */
export async function copyFiles(
  commands: CommandRunner,
  { from, to, ids }: { readonly from: StoredTree; readonly to: StoredTree; readonly ids: IdMap },
  signal: AbortSignal,
): Promise<void> {
  const script = ['sh', '-c', copyScript, 'copy', from.folder, to.folder];
  const copy = { ...withIds(ids, script), timeoutMs: copyMs };
  const written = showAs(copy, to.folder, { base: to.root }, ids);
  await commands.run(showWithoutLinks(written, from.folder, { base: from.root }, ids), signal);
}

/**
 * Like `copyFiles` for two trees that are stored with unshifted ids, but as root of the host, which keeps every owner, attribute
 * and device node. It follows no link and opens no device in either tree.
 */
export async function copyFilesAsHostRoot(
  commands: CommandRunner,
  { from, to, ids }: { readonly from: string; readonly to: string; readonly ids: IdMap },
  signal: AbortSignal,
): Promise<void> {
  const copy = { program: 'sh', args: ['-c', copyScript, 'copy', from, to], timeoutMs: copyMs };
  await commands.run(showWithoutLinks(showWithoutLinks(copy, to, ids, ids), from, ids, ids), signal);
}
