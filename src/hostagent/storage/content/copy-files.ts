import { dirname, join } from 'node:path';
import type { CommandRunner } from '../../exec/command.ts';
import {
  diskProgram,
  confinedToDirectory,
  withIdmappedMountNoSymlinks,
  inUserNamespace,
} from '../../exec/disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import type { OwnedTree } from './as-container-root.ts';
import { fileTimesScript } from './file-times.ts';

export const copyTimeoutMs = 60 * 60_000;

/** Keeps a large copy from delaying every other flush: see `native/muster-pace/muster-pace.c`. */
const paceLibrary = join(dirname(diskProgram), 'muster-pace');

/** Call this before a copy gets its final name. Otherwise a power failure could leave empty files under that name. */
export async function flushFiles(files: PoolFiles, directory: string, signal: AbortSignal): Promise<void> {
  await files.run('sync', ['-f', '--', directory], signal, copyTimeoutMs);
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

// Lists each entry with its inode and ctime, which a program cannot preserve, copies, and lists the copy. The first list leaves out the
// entries whose ctime cannot be trusted. Errors are left to the second pass, which repeats whatever is missing.
const precopyScript = `${fileTimesScript}
cd -- "$1" || exit
settled=$(flush_times . first)
find ./rootfs ! -newerct "$settled" -printf '%i,%C@ %y,%n %p\\0' 2>/dev/null | sort -z -T "$2" -S 64M >"$2/index"
touch -- "$2/index" "$2/index.copied" || exit
problems=$(LD_PRELOAD=$3 cp -a --reflink=auto -T -- "$1" "$2" 2>&1) || [ $? = 1 ] || exit
cd -- "$2" || exit
printf %s "$problems" | grep -q -v -e ': No such file or directory$' -e '^ERROR: ld.so: ' ||
  find ./rootfs -type d -printf '%T@ d,%n %p\\0' -o -printf '%T@,%s %y,%n %p\\0' | sort -z -T . -S 64M >index.copied
`;

// Patches the large changed files, and removes the copies of the others, because rsync would trust their size and mtime. cp
// brings large new files, because it is faster and can share blocks. rsync then gets the entries that have changed or that the
// first pass lacks, or everything if one has several names. It exits with 24 if a file vanished, which means that the freeze has
// ended. A container's IDs cannot run muster-disk from a private home directory.
const changesScript = `#!/bin/bash
set -e -o pipefail
${fileTimesScript}
cd -- "$1"
[ "$(flush_times . last)" != @0 ] || : >"$2/index"
find . -ignore_readdir_race -printf '%i,%C@ %y,%n %p\\0' \\
  \\( -type d -fprintf "$2/index.now" '%T@ d,%n %p\\0' -o -fprintf "$2/index.now" '%T@,%s %y,%n %p\\0' \\) |
  sort -z -T "$2" -S 64M | comm -z -13 "$2/index" - >"$2/index.changed"
sed -z -n 's/^[^ ]* f[^ ]* //p' "$2/index.changed" |
  if [ -x "$4" ]; then "$4" patch "$1" "$2"; else cat; fi >"$2/changed"
cd -- "$2"
# An entry that only the copy has is removed through its directory.
sort -z -T . -S 64M index.now | comm -z -3 - index.copied | sed -z -E 's,^\\t[^ ]* [^ ]* (.*)/[^/]*$,0 d \\1,' >>index.changed
{ xargs -0 -r -a changed rm -rf -- 2>&1 || [ $? = 123 ]; } | { ! grep -Ev ': (Too many levels of symbolic links|Not a directory)$' >&2; }
cd -- "$1"
find -files0-from "$2/changed" -size +4M -links 1 -exec cp -a --reflink=auto --parents -t "$2" -- {} + 2>/dev/null || :
cd -- "$2"
is_partial=false
[ ! -s index.copied ] || grep -z -a -q -v -E '^[^ ]* (d|.,1 )' index.changed || is_partial=true
exec <index.changed
rm -- index index.* changed
rsync=(rsync -lHogDtpAXXS --numeric-ids --delete --force --modify-window=-1)
{ $is_partial && sed -z -E '/^[^ ]* d/s,$,/,; s/^[^ ]* [^ ]* //' | "\${rsync[@]}" --from0 --files-from=- -- "$1/" "$2/" 2>/dev/null; } ||
  "\${rsync[@]}" --recursive -- "$1/" "$2/" || [ $? = 24 ]
[ -d "$2/rootfs" ] || { echo "$1 has no root file system" >&2; exit 1; }
`;

const stateScript = 'exec find "$1" -mindepth 1 -maxdepth 1 ! -name rootfs -exec cp -a -t "$2" -- {} +';

export interface CopyFilesRequest {
  readonly from: Pick<OwnedTree, 'directory' | 'storedAs'>;
  /** The copy runs with this tree's privileges. */
  readonly to: OwnedTree;
}

/**
 * Copies a directory's contents into an existing directory, and skips files that are up to date. It enters no
 * mount, and follows no symlink that the container's root places in its way.
 */
export function copyFiles(
  commands: CommandRunner,
  copying: CopyFilesRequest,
  signal: AbortSignal,
): Promise<void> {
  return copy(commands, copyScript, copying, signal);
}

/** The first pass of a copy from a tree in use. The result is incomplete until `copyChanges`. */
export function precopyFiles(
  commands: CommandRunner,
  copying: CopyFilesRequest,
  signal: AbortSignal,
): Promise<void> {
  return copy(commands, precopyScript, copying, signal);
}

/** Makes the result of `precopyFiles` equal to its source. */
export function copyChanges(
  commands: CommandRunner,
  copying: CopyFilesRequest,
  signal: AbortSignal,
): Promise<void> {
  return copy(commands, changesScript, copying, signal);
}

/** Copies only what lies beside `rootfs/`, such as the state of a TPM. */
export function copyFilesBesideRootfs(
  commands: CommandRunner,
  copying: CopyFilesRequest,
  signal: AbortSignal,
): Promise<void> {
  return copy(commands, stateScript, copying, signal);
}

async function copy(
  commands: CommandRunner,
  script: string,
  { from, to }: CopyFilesRequest,
  signal: AbortSignal,
): Promise<void> {
  const words = ['bash', '-c', script, 'copy', from.directory, to.directory, paceLibrary, diskProgram];
  const stored = { base: from.storedAs };
  const [written, ids] =
    to.isHostRoot === true
      ? [confinedToDirectory(to.directory, words), { ...to.ids, ...stored }]
      : [
          withIdmappedMountNoSymlinks(
            inUserNamespace(to.ids, words),
            to.directory,
            { base: to.storedAs },
            to.ids,
          ),
          to.ids,
        ];
  await commands.run(
    { ...withIdmappedMountNoSymlinks(written, from.directory, stored, ids), timeoutMs: copyTimeoutMs },
    signal,
  );
}
