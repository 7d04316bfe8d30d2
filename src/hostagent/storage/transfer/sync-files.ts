import { join } from 'node:path';
import { ignoreReasons } from '../../../api/api-error.ts';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { runWithStreamedInput, type StreamedCommand } from '../../exec/stream-command.ts';
import { asContainerRoot, type OwnedTree } from '../content/as-container-root.ts';
import { scanCopyRequirements } from '../content/scan-copy-requirements.ts';
import { copyTimeoutMs } from '../content/copy-files.ts';
import { extractTree } from '../content/extract-archive.ts';
import { fileTimesScript } from '../content/file-times.ts';
import { collectSubvolumes, recreateSubvolumes } from '../content/subvolumes.ts';
import type { CopyPrivileges, TreeCopyRequirements } from '../content/tree-copy-requirements.ts';
import { addWritePrivileges, copyPrivilegesFor, type PrivilegeLimit } from '../content/tree-rights.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import { findRawDevice, rawMarker } from '../raw/raw-device.ts';
import { fingerprintPairsFile, prepareChangedFilesForRsync } from './refresh-files.ts';
import { buildReceiveBlocksCommand } from './sync-blocks.ts';
import {
  fetchCopyRequirements,
  type TransferCall,
  type VolumeOffer,
  type VolumeSource,
} from './volume-transfer.ts';

type FilesCall = Extract<TransferCall, { kind: 'files' }>;

// Preserves symlinks, hard links, owners, devices, times, modes, ACLs, xattrs (X twice: also rsync's own) and holes.
const everything = '-lHogDtpAXXrS';
// The capabilities that an rsync client of version 3.2 or later announces to its server.
const abilities = 'e.iLsfxCIvu';
// rsync sends holes as zeros. The fast compression level costs almost no CPU time, and reduces them to almost nothing.
const compression = ['--compress', '--compress-choice=zstd', '--compress-level=-5'];
// The exit codes for files that vanished or changed while they were read.
const rsyncRaces = [23, 24];

// rsync starts its peer through a remote shell. This fake shell connects it to the script's own input and output instead.
export const clientScript = `
exec 3<&0 4>&1 </dev/null >&2
exec rsync --blocking-io --rsh='sh -c "exec 5<&0; cat <&5 >&4 2>&- & exec cat <&3"' "$@"
`;

/** The list of the source's files, which stays beside `rootfs/` until the last pass. */
export const indexFile = 'index';

// rsync skips a file with the same size and mtime, and a program can preserve both, but not the inode number and ctime. So
// files whose line is missing from the last index get an mtime that no real file has, which makes rsync transfer them.
const markScript = `
set -e -o pipefail
cd -- "$1"
sort -z -T . -S 64M >${indexFile}.new
# From a sender without surveys. rsync reports these as vanished, so only the last pass would fail, after the instance has stopped.
long=$(cut -z -d ' ' -f 3- ${indexFile}.new | grep -z -a -P -m 1 '^.{4098}' | cut -z -b 2-200 | tr -d '\\0' || true)
[ -z "$long" ] || { echo "a path is too long to be copied; shorten it to 4,095 bytes: $long..." >&2; exit 1; }
if [ -d rootfs ]; then
  touch ${indexFile}
  comm -z -13 ${indexFile} ${indexFile}.new | cut -z -d ' ' -f 3- |
    { cd rootfs; xargs -0 -r touch -c -h -d @271828.182845904 -- 2>&1 || [ $? = 123 ]; } |
    { ! grep -v -e ': Not a directory$' -e ': Too many levels of symbolic links$' -e ': Operation not permitted$' -e ': Permission denied$' >&2; }
fi
sed -z -i '/^just now /d' ${indexFile}.new
mv ${indexFile}.new ${indexFile}
`;

// The receiver does not keep a line that begins with "just now", so the next pass reads that file again.
const indexScript = `${fileTimesScript}
settled=$(flush_times "$1" "$2")
exec find "$1" -type f \\( -newerct "$settled" -printf 'just now ./%P\\0' -o -printf '%i %C@ ./%P\\0' \\)
`;

export function buildFileIndexCommand(tree: OwnedTree, isChanging: boolean): StreamedCommand {
  const pass = isChanging ? 'first' : 'last';
  return {
    ...asContainerRoot(tree, ['sh', '-c', indexScript, 'index', `${tree.directory}/rootfs`, pass]),
    doing: `listing ${tree.directory}`,
    tolerated: isChanging ? [1] : [],
  };
}

export function buildSendFilesCommand(tree: OwnedTree, call: FilesCall, kibPerSecond = 0): StreamedCommand {
  const rsync = [
    'rsync',
    '--server',
    '--sender',
    everything + abilities,
    ...optionsOf(call),
    ...(kibPerSecond > 0 ? [`--bwlimit=${kibPerSecond}`] : []),
    '.',
    `${tree.directory}/rootfs/`,
  ];
  return {
    ...asContainerRoot(tree, rsync),
    doing: `sending ${tree.directory}`,
    tolerated: call.isChanging ? rsyncRaces : [],
  };
}

/** Packs the files beside `rootfs/`. Runs as the host's root, which is safe because no instance can reach this directory. */
export function buildPackStateFilesCommand(directory: string): StreamedCommand {
  return {
    program: 'tar',
    args: [
      '--create',
      '--file=-',
      '--exclude=./rootfs',
      `--exclude=./${rawMarker}`,
      `--exclude=./${fingerprintPairsFile}`,
      `--directory=${directory}`,
      '.',
    ],
    doing: `sending ${directory}`,
  };
}

// Deletes the old files as root first: their owners may be outside tar's user namespace, so tar could not replace them.
const replaceStateScript = `find "$0" -maxdepth 1 -type f ! -name ${fingerprintPairsFile} -delete && exec "$@"`;

export async function receiveStateFiles(
  sessions: SessionRunner,
  { draft, source, snapshot, isFirst }: FilesPass,
  signal: AbortSignal,
): Promise<void> {
  const unpack = asContainerRoot(draft, [
    'tar',
    '--extract',
    '--file=-',
    '--no-same-owner',
    `--exclude=${fingerprintPairsFile}*`,
    `--directory=${draft.directory}`,
  ]);
  const replace = {
    program: 'sh',
    args: ['-c', replaceStateScript, draft.directory, unpack.program, ...unpack.args],
  };
  await runWithStreamedInput(
    sessions,
    { ...(isFirst ? unpack : replace), doing: `receiving ${draft.directory}` },
    (_output, until) => source({ kind: 'state', snapshot }, until),
    signal,
  );
}

export interface FilesPass {
  readonly draft: OwnedTree;
  readonly allowance: PrivilegeLimit;
  readonly source: VolumeSource;
  readonly offer: Pick<VolumeOffer, 'hasDisk'>;
  readonly snapshot: string | undefined;
  /** The target directory (`draft`) is empty. */
  readonly isFirst: boolean;
  readonly isChanging: boolean;
  /** The target directory was copied from another tree than the source, so times and inodes cannot be compared. */
  readonly isUnrelated?: boolean;
  /** The two trees can be compared by their fingerprints instead: see `refresh-files.ts`. */
  readonly hasPairs?: boolean;
  /** See `DirectoryTreeBackend.hasSubvolumes`. */
  readonly hasSubvolumes?: true | undefined;
}

interface SurveyedPass extends FilesPass {
  /** The rights with which the sender reads the tree. */
  readonly rights?: CopyPrivileges | undefined;
  /** The raw disk of the target directory, if it has one. */
  readonly device: string | undefined;
}

/** Syncs the target directory from the source. Every pass rejects files that it cannot preserve, so before any downtime. */
export async function receiveFiles(
  { files, sessions }: { readonly files: PoolFiles; readonly sessions: SessionRunner },
  pass: FilesPass,
  signal: AbortSignal,
): Promise<void> {
  const { source, snapshot, allowance } = pass;
  const [needs, held] = await Promise.all([
    fetchCopyRequirements(source, snapshot, signal),
    pass.isFirst ? undefined : scanCopyRequirements(files, pass.draft, signal),
  ]);
  const draft = needs === undefined ? pass.draft : addWritePrivileges(pass.draft, needs, allowance);
  const device = await findRawDevice(join(draft.directory, 'rootfs'));
  if (device !== undefined && needs?.needsArchive === true) throw refuseRawArchive();
  // An archive is always sent in full, so skip the early passes and send it only in the last one.
  if (needs?.needsArchive === true && pass.isChanging) return;
  const isReplaced = held !== undefined && (needs?.needsArchive === true || !canUpdate(draft, held));
  const hasPairs = pass.hasPairs === true && !isReplaced;
  if (isReplaced) {
    await files.run('rm', ['-f', '--', join(draft.directory, indexFile)], signal);
    await files.run(diskProgram, ['remove', join(draft.directory, 'rootfs')], signal, copyTimeoutMs);
  }
  if (needs?.needsArchive === true) {
    const call = { kind: 'archive', snapshot, rights: copyPrivilegesFor(needs) } as const;
    await extractTree(sessions, draft, (until) => source(call, until), signal);
  } else
    await syncFiles(
      sessions,
      { ...pass, draft, device, hasPairs, rights: needs && copyPrivilegesFor(needs) },
      signal,
    );
  if (pass.hasSubvolumes === undefined || pass.offer.hasDisk === true) return;
  // A member of an earlier release does not know this call.
  const list = await collectSubvolumes(source({ kind: 'subvolumes', snapshot }, signal)).catch(
    ignoreReasons('BadRequest'),
  );
  if (list !== undefined) await recreateSubvolumes(sessions, draft, list, signal);
}

/** A raw disk cannot be sent in an archive, which would hold only the disk's empty placeholder file. */
export function refuseRawArchive(): HostError {
  return new HostError(
    'NotSupported',
    'transferring a raw disk: the files beside it have paths or attributes that no VM needs; restore it from a snapshot or backup',
  );
}

/** Whether rsync can change or delete everything that an earlier pass has left in the target directory. */
function canUpdate({ isHostRoot, ids }: OwnedTree, held: TreeCopyRequirements): boolean {
  return !held.needsArchive && (isHostRoot === true || (!held.isPrivileged && held.highestId < ids.count));
}

/** Transfers only the differences. rsync verifies each transferred file by its checksum. */
async function syncFiles(sessions: SessionRunner, pass: SurveyedPass, signal: AbortSignal): Promise<void> {
  const { draft, source, snapshot, isFirst, isChanging, isUnrelated = false } = pass;
  const { device, hasPairs = false } = pass;
  const hasDisk = pass.offer.hasDisk === true || device !== undefined;
  if (snapshot === undefined && !isUnrelated && (isChanging || !isFirst))
    await touchChangedFiles(sessions, pass, signal);
  // The disk is copied first, because rsync would read its holes. rsync then finds its size and time current, and skips it.
  if (hasPairs) await prepareChangedFilesForRsync(sessions, pass, signal);
  else if (hasDisk) {
    await runWithStreamedInput(
      sessions,
      buildReceiveBlocksCommand(draft, device, isFirst),
      (output, until) => source({ kind: 'blocks', snapshot }, until, output),
      signal,
    );
  }
  // Updating in place lets a partial file survive a kill. But it would corrupt files that were hard-linked in an earlier pass
  // and no longer are.
  const call: FilesCall = {
    kind: 'files',
    snapshot,
    isChanging,
    isInPlace: isFirst || snapshot !== undefined,
    rights: pass.rights,
    ...(isUnrelated && !hasDisk && !hasPairs ? { isCompared: true } : {}),
  };
  await pullFiles(
    sessions,
    pass,
    call,
    signal,
    device !== undefined || (hasDisk && isChanging) ? [`--exclude=/${machineDiskFile}`] : [],
  );
}

/**
 * Changes the mtime of the draft's files that have changed at the source since the last pass, so that rsync
 * cannot skip them.
 */
export async function touchChangedFiles(
  sessions: SessionRunner,
  { draft, source, isChanging, rights }: Pick<SurveyedPass, 'draft' | 'isChanging' | 'rights' | 'source'>,
  signal: AbortSignal,
): Promise<void> {
  const mark = asContainerRoot(draft, ['bash', '-c', markScript, 'mark', draft.directory]);
  await runWithStreamedInput(
    sessions,
    { ...mark, doing: `receiving ${draft.directory}` },
    (_output, until) => source({ kind: 'index', isChanging, rights }, until),
    signal,
  );
}

export async function pullFiles(
  sessions: SessionRunner,
  { draft, source }: Pick<FilesPass, 'draft' | 'source'>,
  call: FilesCall,
  signal: AbortSignal,
  filters: readonly string[] = [],
): Promise<void> {
  const args = [
    everything,
    ...optionsOf(call),
    ...filters,
    '--delete',
    '--modify-window=-1',
    'source:./',
    `${draft.directory}/rootfs/`,
  ];
  const rsync = asContainerRoot(draft, ['sh', '-c', clientScript, 'receive', ...args]);
  const tolerated = call.isChanging ? rsyncRaces : [];
  await runWithStreamedInput(
    sessions,
    { ...rsync, doing: `receiving ${draft.directory}`, tolerated },
    (output, until) => source(call, until, output),
    signal,
  );
}

/** Returns the options that both sides need. With a timeout, a side that is busy for long sends keepalives. */
function optionsOf({ isInPlace, isCompared }: FilesCall): readonly string[] {
  return [
    ...['--numeric-ids', '--timeout=120', ...compression],
    ...(isInPlace ? ['--inplace'] : []),
    ...(isCompared === true ? ['--checksum'] : []),
  ];
}
