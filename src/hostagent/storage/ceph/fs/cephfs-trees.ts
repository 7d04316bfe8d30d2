import { basename, dirname, join } from 'node:path';
import { wholeDiskTimeoutMs } from '../ceph-tools.ts';
import type { PoolFiles } from '../../pool-files.ts';
import { temporaryEntryPrefix, parseSnapshot } from '../../content/tree-entries.ts';
import type { DirectoryTreeBackend } from '../../content/trees.ts';
import { relativeSnapshotsPath } from './pool-mounts.ts';

// The timeout of a command. Ceph keeps a killed client's capabilities for a minute, and any change to its files waits
// meanwhile.
const answerMs = 90_000;
const pageBytes = 4096;
const objectBytes = 4 * 1024 ** 2;

// CephFS keeps a snapshot inside the volume's directory, so a symlink beside the volume lists it in the pool. The link is
// created first, so that a crash cannot leave an unlisted snapshot.
const snapshotScript = `
cd -- "$1" && ln -sT -- "$3" "$2" && chown -h -- "$4:$4" "$2" && exec mkdir -- "$3"
`;

// Copies from a snapshot, so that the copy is consistent, and a symlink that is placed during the copy cannot redirect
// root.
const copyScript = `
case "\${1##*/}" in *@*) exec cp -aT -- "$1/." "$2" ;; esac
moment=$3/\${1##*/}/.snap/for\${2##*/}
[ ! -d "$moment" ] || rmdir -- "$moment" || exit
mkdir -- "$moment" && cp -aT -- "$moment" "$2"
copied=$?
rmdir -- "$moment" && exit $copied
`;

const removalScript = `
cd -- "$2" || exit
if [ -L "$1" ]; then
  [ ! -d "$1" ] || rmdir -- "\${1%/*}/$(readlink -- "$1")" || exit
else
  for moment in "\${1##*/}"/.snap/[!_]*; do [ ! -d "$moment" ] || rmdir -- "$moment" || exit; done
fi
exec rm -rf --one-file-system -- "$1"
`;

// Swaps the volume's files but not its directory, which holds the snapshots. The quota is lifted for the renames.
const exchangeScript = `
setfattr -n ceph.quota.max_bytes -v 0 -- "$2" || exit
# A draft is deleted after a failure, so the former files go there last.
if [ -e "$2/rootfs" ]; then
  [ ! -e "$2/former" ] || mv -T -- "$2/former" "$1/older" || exit
  mv -T -- "$2/rootfs" "$2/former" || exit
fi
mv -T -- "$1/rootfs" "$2/rootfs" || exit
[ ! -e "$2/former" ] || exec mv -T -- "$2/former" "$1/former"
`;

// Avoids `ln -f`: if it is killed, it leaves a link with a random name, which would be mistaken for a volume.
const relinkScript = `
cd -- "$1" || exit
for link in "$2"@*; do
  [ -L "$link" ] || continue
  draft=${temporaryEntryPrefix}$link
  rm -f -- "$draft" && ln -sT -- "$3/$2/.snap/at-\${link#*@}" "$draft" && mv -T -- "$draft" "$link" || exit
done
`;

/** Files are stored with the IDs that the instance sees. */
export function createCephfsTrees(files: PoolFiles): DirectoryTreeBackend {
  const run = async (script: string, args: readonly string[], signal: AbortSignal): Promise<void> => {
    await files.run('sh', ['-c', script, 'cephfs', ...args], signal, wholeDiskTimeoutMs);
  };
  return {
    areCopiedAtOnce: false,
    areShared: true,
    rootOf: () => 0,
    async make(directory, signal) {
      await files.run('mkdir', ['--mode=700', '--', directory], signal);
    },
    copy(from, directory, { base }, signal) {
      const snapshot = parseSnapshot(basename(directory))?.snapshot;
      if (snapshot === undefined)
        return run(copyScript, [from, directory, locateWithSnapshots(dirname(from))], signal);
      return run(
        snapshotScript,
        [
          dirname(directory),
          directory,
          join(relativeSnapshotsPath(dirname(from)), basename(from), `.snap/at-${snapshot}`),
          `${base}`,
        ],
        signal,
      );
    },
    async limit(directory, sizeBytes, signal) {
      // Ceph treats 0 as no limit, and accepts only whole pages or, from 4 MiB, whole objects.
      const stepBytes = (sizeBytes ?? 0) < objectBytes ? pageBytes : objectBytes;
      const bytes = sizeBytes === undefined ? 0 : Math.max(1, Math.ceil(sizeBytes / stepBytes)) * stepBytes;
      await files.run('setfattr', ['-n', 'ceph.quota.max_bytes', '-v', `${bytes}`, '--', directory], signal);
    },
    remove: (directory, signal) =>
      run(removalScript, [directory, locateWithSnapshots(dirname(directory))], signal),
  };
}

function locateWithSnapshots(volumes: string): string {
  return join(volumes, relativeSnapshotsPath(volumes));
}

/** Adds the longer timeout that Ceph needs, and emulates the atomic exchange that CephFS lacks. */
export function adaptPoolFilesToCephfs(files: PoolFiles): PoolFiles {
  return {
    ...files,
    run: (program, args, signal, timeoutMs = answerMs) => files.run(program, args, signal, timeoutMs),
    async exchange(draft, volume, signal) {
      await files.run('sh', ['-c', exchangeScript, 'exchange', draft, volume], signal, answerMs);
    },
  };
}

/** Updates the snapshot links of a renamed volume. */
export async function relinkSnapshots(
  files: PoolFiles,
  volumes: string,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await files.run(
    'sh',
    ['-c', relinkScript, 'relink', volumes, name, relativeSnapshotsPath(volumes)],
    signal,
  );
}
