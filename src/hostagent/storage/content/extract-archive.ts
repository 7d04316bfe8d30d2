import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { limitMemory } from '../../exec/limit-memory.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { runWithStreamedInput } from '../../exec/stream-command.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import { asContainerRoot, type OwnedTree } from './as-container-root.ts';
import { shortenLongTarPaths } from './shorten-long-tar-paths.ts';
import { fileFlagsHeaderKey } from './flags-entry.ts';

// Attributes that may be dropped: security labels, which the host's kernel assigns, and those of other file systems.
const harmlessAttributes = '(security[.](selinux|SMACK64|ima|evm)|trusted[.]SGI_ACL_[A-Z]+)';
/** Also of `muster-disk set-flags`. */
const dataLossExitCode = 65;
const reportLoss = `
END {
  if (lost == "") exit
  if (length(lost) > 300) lost = substr(lost, 1, 180) "..." substr(lost, length(lost) - 100)
  print "cannot keep " lost
  exit ${dataLossExitCode}
}
`;
// tar only warns about an attribute that it cannot set.
const lossFilter = `
/Cannot set .${harmlessAttributes}. / { next }
/Cannot set .(user|trusted|security)[.]|Cannot set .system[.]posix_acl_|keyword .${fileFlagsHeaderKey}|File name too long$/ ||
/Cannot change ownership .*: Invalid argument$|Cannot mknod: Operation not permitted$/ {
  if (lost == "") lost = $0
  next
}
{ print }
${reportLoss}`;
// unsquashfs cannot skip single attributes, so it runs with errors ignored. This filter fails on any unexpected message.
const squashfsLossFilter = `
/^$/ || /^write_xattr: failed to write xattr ${harmlessAttributes} / { next }
/^write_xattr: failed to write xattr / || /: failed to change uid and gids on .*Invalid argument$/ ||
/^create_inode: failed to create [a-z]+ device .*Operation not permitted$/ {
  lost = $0
  sub(/^[a-z_]+: /, "", lost)
  exit
}
{ print; exit 1 }
${reportLoss}`;
const lossScript = 'set -o pipefail; "$@" 2>&1 | awk "$0" >&2';

// Keeps reading after tar has exited, because a sender reports its failure last. Then undoes `shortenLongTarPaths`.
const extractScript = `
set -e
directory=$1 stash=$2 disk=$3 root=$4
shift 4
mkdir -p -- "$directory"
"$@"
cat >/dev/null
cd -- "$directory"
[ -d "$stash" ] || exit 0
move() {
  local time
  time=$(stat -c %.9Y -- "$1")
  "\${@:2}"
  touch -h -m -d "@$time" -- "$1"
}
# shellcheck disable=SC2010 # the names are numbers
for level in $(ls "$stash" | grep -v flags | sort -r -n); do
  for note in "$stash/$level"/*.to; do
    to=$(cat "$note") && to=\${to%/}
    mkdir -p -- "\${to%/*}"
    [ ! -d "\${note%.to}" ] || move "\${to%/*}" mv -T -- "\${note%.to}" "$to"
  done
done
[ ! -f "$stash/flags" ] || { exec <"$stash/flags"; flagged=1; }
move . rm -rf -- "$stash"
[ -z "$flagged" ] || exec "$disk" set-flags "$root"
`;

export function tarOptions(directory: string): readonly string[] {
  return [
    ...['--extract', '--file=-', `--directory=${directory}`, '--numeric-owner', '--preserve-permissions'],
    ...['--sparse', '--xattrs', '--xattrs-include=*'],
  ];
}

/** Wraps a tar command so that it fails if it cannot keep something: see `findDataLossError`. */
export function failOnTarDataLoss(tar: readonly string[]): readonly string[] {
  return ['bash', '-c', lossScript, lossFilter, ...tar];
}

/** Wraps an unsquashfs command so that it fails if it cannot preserve something. */
export function failOnSquashfsDataLoss(unsquashfs: readonly string[]): readonly string[] {
  return ['bash', '-c', lossScript, squashfsLossFilter, ...unsquashfs];
}

/** Returns a descriptive error if the command failed because something could not be preserved, and otherwise undefined. */
export function findDataLossError(error: unknown): HostError | undefined {
  if (!isHostError(error, 'CommandFailed') || error.failed?.exitCode !== dataLossExitCode) return undefined;
  const loss = error.failed.stderrTail.trim().replace(/^.*cannot keep (?:tar: )?/s, '');
  const advice = /Invalid argument$/.test(loss)
    ? '; IDs above 65535 need security.idmap.size or a privileged container'
    : /not permitted$/.test(loss)
      ? '; only a privileged container can have such a file'
      : '';
  const cause = loss.includes(fileFlagsHeaderKey)
    ? 'immutable and append-only files need a privileged container'
    : loss;
  return new HostError('NotSupported', `cannot unpack the archive without loss: ${cause}${advice}`);
}

type OpenArchive = (signal: AbortSignal) => AsyncIterable<Buffer>;

interface Extraction {
  readonly tree: OwnedTree;
  /** The target directory, which is within the tree and is empty or absent. */
  readonly directory: string;
  /** The directory, relative to `directory`, that the paths of the file flags start from. */
  readonly flagsRoot?: string;
  readonly options: readonly string[];
  /** An uncompressed tarball. */
  readonly archive: OpenArchive;
}

/** Unlike tar alone, keeps paths longer than PATH_MAX, and file flags. */
export async function extractArchive(
  sessions: SessionRunner,
  { tree, directory, flagsRoot = '.', options, archive }: Extraction,
  signal: AbortSignal,
): Promise<void> {
  const folding = {
    stash: `.muster-${randomBytes(8).toString('hex')}`,
    allowsFlags: tree.isHostRoot === true,
  };
  // Sets directories' times and modes last, because `shortenLongTarPaths` moves deep directories, so the entries of one directory are no
  // longer consecutive.
  const tar = failOnTarDataLoss(['tar', ...tarOptions(directory), '--delay-directory-restore', ...options]);
  const words = [
    'bash',
    '-c',
    extractScript,
    'extract',
    directory,
    folding.stash,
    diskProgram,
    flagsRoot,
    ...tar,
  ];
  const command = { ...limitMemory(asContainerRoot(tree, words)), doing: `unpacking into ${tree.directory}` };
  try {
    await runWithStreamedInput(
      sessions,
      command,
      (_output, until) => shortenLongTarPaths(archive(until), folding),
      signal,
    );
  } catch (error) {
    throw findDataLossError(error) ?? error;
  }
}

/** Creates `rootfs/` from what `archiveTree` yields. */
export function extractTree(
  sessions: SessionRunner,
  tree: OwnedTree,
  archive: OpenArchive,
  signal: AbortSignal,
): Promise<void> {
  return extractArchive(
    sessions,
    { tree, directory: join(tree.directory, 'rootfs'), options: [], archive },
    signal,
  );
}
