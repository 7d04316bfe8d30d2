import { basename } from 'node:path';
import type { PoolFiles } from '../pool-files.ts';
import type { TreeStreams } from '../transfer/tree-streams.ts';

// The timeout is long, because each command waits for a btrfs transaction commit.
const commitMs = 10 * 60_000;

// Counts nested subvolumes, which a stream would omit. The listing fails if any instance in the pool has one
// below a very long path. The volume can then still be sent as files.
const nestedScript = `
all=$(btrfs subvolume list -- "$1") || { echo unknown; exit; }
printf '%s\\n' "$all" | grep -c -E "[ /]$2(@[^/]*)?/" || :
`;

const sendScript = `
btrfs -q subvolume snapshot -r -- "$1" "$2" >&2 && exec btrfs -q send \${3:+-p "$3"} -- "$2"
`;

// A subvolume arrives under the sender's name for it. It becomes read-only only with the last command of its stream.
const receiveScript = `
btrfs -q receive -e -- "$1" >&2 && cat >/dev/null || exit
[ "$(btrfs property get -ts "$1"/.out-*@"$2" ro)" = ro=true ] || { echo 'the stream was cut off' >&2; exit 1; }
ln -sfn "$2" "$1/parent"
`;

const parentScript = `
parent=$(readlink -- "$1/parent")
for tree in "$1"/.out-*; do
  if [ "\${tree##*@}" = "$parent" ]; then echo "$parent"
  elif [ -e "$tree" ]; then btrfs -q subvolume delete -- "$tree" >&2 || exit
  fi
done
`;

const openScript = 'exec btrfs -q subvolume snapshot -- "$1"/.out-*@"$2" "$3"';
// A read-only snapshot keeps the UUID by which the sender knows the subvolume.
const keepScript = 'exec btrfs -q subvolume snapshot -r -- "$1"/.out-*@"$2" "$3"';
const readParentScript =
  'tag=$(readlink -- "$1/parent") && ls -d -- "$1"/.out-*@"$tag" >/dev/null && echo "$tag"; exit 0';
const removalScript = 'exec btrfs -q subvolume delete -- "$1"/.out-* "$1"';

/**
 * Transfers with `btrfs send` and `receive`. The time depends on the changes, and snapshots keep sharing data on the target.
 */
export function createBtrfsStreams(files: PoolFiles): TreeStreams {
  const run = async (script: string, args: readonly string[], signal: AbortSignal): Promise<string> =>
    (await files.run('sh', ['-c', script, 'transfer', ...args], signal, commitMs)).trim();
  return {
    format: 'btrfs',
    canSend: async (directory, signal) =>
      (await run(nestedScript, [`${directory}/..`, basename(directory)], signal)) === '0',
    describeSending: (directory, kept, parent = '') => ({
      program: 'sh',
      args: ['-c', sendScript, 'send', directory, kept, parent],
      doing: `sending ${directory}`,
    }),
    findParent: async (inbox, signal) => (await run(parentScript, [inbox], signal)) || undefined,
    readParent: async (inbox, signal) => (await run(readParentScript, [inbox], signal)) || undefined,
    async keep(inbox, tag, kept, signal) {
      await run(keepScript, [inbox, tag, kept], signal);
    },
    describeReceiving: (inbox, tag) => ({
      program: 'sh',
      args: ['-c', receiveScript, 'receive', inbox, tag],
      doing: `receiving into ${inbox}`,
    }),
    async removeInbox(inbox, signal) {
      await run(removalScript, [inbox], signal);
    },
    async open(inbox, tag, directory, signal) {
      await run(openScript, [inbox, tag, directory], signal);
    },
  };
}
