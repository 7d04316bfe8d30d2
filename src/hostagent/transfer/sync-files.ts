import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import type { SessionRunner } from '../exec/session.ts';
import { feedCommand, type StreamedCommand } from '../exec/stream-command.ts';
import { asRootOf, type OwnedTree } from '../storage/content/as-root-of.ts';
import { auditTree } from '../storage/content/audit-tree.ts';
import { copyMs } from '../storage/content/copy-files.ts';
import { extractTree } from '../storage/content/extract-archive.ts';
import type { Rights, TreeNeeds } from '../storage/content/tree-needs.ts';
import { equip, rightsFor, type Allowance } from '../storage/content/tree-rights.ts';
import { machineDiskFile } from '../storage/content/unpack-disk.ts';
import { diskProgram } from '../storage/disk-program.ts';
import type { PoolFiles } from '../storage/pool-files.ts';
import { findRawDevice, rawMarker } from '../storage/raw/raw-device.ts';
import { describeReceivingBlocks } from './sync-blocks.ts';
import { readSurvey, type TransferCall, type VolumeOffer, type VolumeSource } from './volume-transfer.ts';

type FilesCall = Extract<TransferCall, { kind: 'files' }>;

// Everything that a file has: links, hard links, owners, devices, times, modes, ACLs, attributes (twice: also rsync's own), holes.
const everything = '-lHogDtpAXXrS';
// What a client of rsync 3.2 or later tells its server that it can do.
const abilities = 'e.iLsfxCIvu';
// Holes travel as zeros. This level costs next to nothing, and makes nothing of them.
const compression = ['--compress', '--compress-choice=zstd', '--compress-level=-5'];
// Files went or changed while they were read.
const rsyncRaces = [23, 24];

// rsync wants to start its peer by a remote shell. This one joins it to our own input and output instead.
const receiveScript = `
exec 3<&0 4>&1 </dev/null >&2
exec rsync --blocking-io --rsh='sh -c "exec 5<&0; cat <&5 >&4 2>&- & exec cat <&3"' "$@"
`;

/** Lies beside `rootfs/` until the last pass. */
export const indexFile = 'index';

// rsync takes a file of the same size and time for the same, and a program can keep both. It cannot keep the inode and its
// time of change. So files whose line is not in the last index get a time that no file has, which makes rsync read them.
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

/** A write to a mapped page moves no time until the page has been flushed, so what changed lately counts as changing. */
export function describeIndexing(tree: OwnedTree, isChanging: boolean): StreamedCommand {
  const lines = ['(', '-cmin', '-2', '-printf', 'just now ./%P\\0', '-o', '-printf', '%i %C@ ./%P\\0', ')'];
  const find = ['find', `${tree.directory}/rootfs`, '-type', 'f', ...lines];
  return { ...asRootOf(tree, find), doing: `listing ${tree.directory}`, tolerated: isChanging ? [1] : [] };
}

export function describeSending(tree: OwnedTree, call: FilesCall): StreamedCommand {
  const rsync = [
    'rsync',
    '--server',
    '--sender',
    everything + abilities,
    ...optionsOf(call),
    '.',
    `${tree.directory}/rootfs/`,
  ];
  return {
    ...asRootOf(tree, rsync),
    doing: `sending ${tree.directory}`,
    tolerated: call.isChanging ? rsyncRaces : [],
  };
}

/** As root of the host: nobody inside an instance reaches this directory. */
export function describePackingState(directory: string): StreamedCommand {
  return {
    program: 'tar',
    args: [
      '--create',
      '--file=-',
      '--exclude=./rootfs',
      `--exclude=./${rawMarker}`,
      `--directory=${directory}`,
      '.',
    ],
    doing: `sending ${directory}`,
  };
}

// What a stream or the instance has put there has owners that tar does not know, and so cannot replace.
const replaceStateScript = 'find "$0" -maxdepth 1 -type f -delete && exec "$@"';

export async function receiveState(
  sessions: SessionRunner,
  { draft, source, snapshot, isFirst }: FilesPass,
  signal: AbortSignal,
): Promise<void> {
  const unpack = asRootOf(draft, [
    'tar',
    '--extract',
    '--file=-',
    '--no-same-owner',
    `--directory=${draft.directory}`,
  ]);
  const replace = {
    program: 'sh',
    args: ['-c', replaceStateScript, draft.directory, unpack.program, ...unpack.args],
  };
  await feedCommand(
    sessions,
    { ...(isFirst ? unpack : replace), doing: `receiving ${draft.directory}` },
    (_output, until) => source({ kind: 'state', snapshot }, until),
    signal,
  );
}

export interface FilesPass {
  readonly draft: OwnedTree;
  readonly allowance: Allowance;
  readonly source: VolumeSource;
  readonly offer: Pick<VolumeOffer, 'hasDisk'>;
  readonly snapshot: string | undefined;
  /** The draft is empty. */
  readonly isFirst: boolean;
  readonly isChanging: boolean;
  /** The draft is a copy of another tree than the source, so times and inodes cannot be compared. */
  readonly isUnrelated?: boolean;
}

interface SurveyedPass extends FilesPass {
  /** Those of the sender. */
  readonly rights?: Rights | undefined;
  /** The draft's raw disk. */
  readonly device: string | undefined;
}

/** Makes the draft hold what the source holds. Every pass refuses what cannot be kept, so the first does while the instance runs. */
export async function receiveFiles(
  { files, sessions }: { readonly files: PoolFiles; readonly sessions: SessionRunner },
  pass: FilesPass,
  signal: AbortSignal,
): Promise<void> {
  const { source, snapshot, allowance } = pass;
  const [needs, held] = await Promise.all([
    readSurvey(source, snapshot, signal),
    pass.isFirst ? undefined : auditTree(files, pass.draft, signal),
  ]);
  const draft = needs === undefined ? pass.draft : equip(pass.draft, needs, allowance);
  const device = await findRawDevice(join(draft.directory, 'rootfs'));
  if (device !== undefined && needs?.needsArchive === true) throw refuseRawArchive();
  // An archive replaces everything, so an early pass would save nothing.
  if (needs?.needsArchive === true && pass.isChanging) return;
  if (held !== undefined && (needs?.needsArchive === true || !canUpdate(draft, held))) {
    await files.run('rm', ['-f', '--', join(draft.directory, indexFile)], signal);
    await files.run(diskProgram, ['remove', join(draft.directory, 'rootfs')], signal, copyMs);
  }
  if (needs?.needsArchive === true) {
    const call = { kind: 'archive', snapshot, rights: rightsFor(needs) } as const;
    await extractTree(sessions, draft, (until) => source(call, until), signal);
  } else await syncFiles(sessions, { ...pass, draft, device, rights: needs && rightsFor(needs) }, signal);
}

/** An archive would hold the empty file that stands in for the disk. */
export function refuseRawArchive(): HostError {
  return new HostError(
    'NotSupported',
    'transferring a raw disk: the files beside it have paths or attributes that no VM needs; restore it from a snapshot or backup',
  );
}

/** Whether rsync can change or delete all that an earlier pass has left in the draft. */
function canUpdate({ isHostRoot, ids }: OwnedTree, held: TreeNeeds): boolean {
  return !held.needsArchive && (isHostRoot === true || (!held.isPrivileged && held.highestId < ids.count));
}

/** Only what differs travels, and rsync checks each such file by its digest. */
async function syncFiles(sessions: SessionRunner, pass: SurveyedPass, signal: AbortSignal): Promise<void> {
  const { draft, source, snapshot, isFirst, isChanging, isUnrelated = false } = pass;
  const { device } = pass;
  const hasDisk = pass.offer.hasDisk === true || device !== undefined;
  if (snapshot === undefined && !isUnrelated && (isChanging || !isFirst))
    await markChanged(sessions, pass, signal);
  // rsync would read its holes. It finds the size and the time right, and sees to the rest.
  if (hasDisk) {
    await feedCommand(
      sessions,
      describeReceivingBlocks(draft, device, isFirst),
      (output, until) => source({ kind: 'blocks', snapshot }, until, output),
      signal,
    );
  }
  // In place, half a file survives a kill. It would spoil names that were hard links in an earlier pass and are none now.
  const call: FilesCall = {
    kind: 'files',
    snapshot,
    isChanging,
    isInPlace: isFirst || snapshot !== undefined,
    rights: pass.rights,
    ...(isUnrelated && !hasDisk ? { isCompared: true } : {}),
  };
  await pullFiles(
    sessions,
    pass,
    call,
    signal,
    device !== undefined || (hasDisk && isChanging) ? [`--exclude=/${machineDiskFile}`] : [],
  );
}

/** Gives the files of the draft that have changed at the source since the last pass a time that rsync cannot miss. */
export async function markChanged(
  sessions: SessionRunner,
  { draft, source, isChanging, rights }: Pick<SurveyedPass, 'draft' | 'isChanging' | 'rights' | 'source'>,
  signal: AbortSignal,
): Promise<void> {
  const mark = asRootOf(draft, ['bash', '-c', markScript, 'mark', draft.directory]);
  await feedCommand(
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
  const rsync = asRootOf(draft, ['sh', '-c', receiveScript, 'receive', ...args]);
  const tolerated = call.isChanging ? rsyncRaces : [];
  await feedCommand(
    sessions,
    { ...rsync, doing: `receiving ${draft.directory}`, tolerated },
    (output, until) => source(call, until, output),
    signal,
  );
}

/** Both sides need them. With a timeout, a side that is busy for long shows that it is alive. */
function optionsOf({ isInPlace, isCompared }: FilesCall): readonly string[] {
  return [
    ...['--numeric-ids', '--timeout=120', ...compression],
    ...(isInPlace ? ['--inplace'] : []),
    ...(isCompared === true ? ['--checksum'] : []),
  ];
}
