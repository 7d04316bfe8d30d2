import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { DiskFillQuery } from '../../../api/instance/adoption.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Command } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { runWithStreamedInput, streamCommandOutput } from '../../exec/stream-command.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { asContainerRoot, type OwnedTree } from '../content/as-container-root.ts';
import { requireAdoptable } from '../content/scan-copy-requirements.ts';
import { flushFiles } from '../content/copy-files.ts';
import {
  readTreeOwnership,
  sharedVolumeIdMap,
  fileAccessIdMapOf,
  type OwnerTools,
} from '../content/tree-owners.ts';
import { machineDiskFile } from '../content/unpack-disk.ts';
import {
  foreignMountDirectory,
  withIdmappedMountNoSymlinks,
  withForeignNamespaceMount,
} from '../../exec/disk-program.ts';
import { findRawDevice } from '../raw/raw-device.ts';
import { buildReceiveBlocksCommand, buildSendBlocksCommand } from './sync-blocks.ts';
import {
  buildFileIndexCommand,
  buildSendFilesCommand,
  indexFile,
  touchChangedFiles,
  pullFiles,
} from './sync-files.ts';
import { withProgress } from './transfer-progress.ts';
import type { TransferCall, VolumeSource } from './volume-transfer.ts';

export interface FillDeps extends OwnerTools {
  readonly clock: Clock;
  readonly sessions: SessionRunner;
}

export interface DirectoryCopyRequest extends DiskFillQuery {
  /** The root file system of an unused volume. */
  readonly rootfs: string;
  /** Copy only a VM's disk file, which has the same name in LXD. */
  readonly isDisk: boolean;
}

const borrowedRootfs = join(foreignMountDirectory, 'rootfs');

// Reflinks the files with cp, and leaves the rest to rsync. Files marked as changed look older, so cp replaces them.
const shareFilesScript = `
cd -- "$1" || exit 1
probe=$(mktemp -p .)
cp --reflink=always -- "$(find ${borrowedRootfs} -type f -size +8k -print -quit)" "$probe" 2>&- && shared=1
rm -- "$probe"
[ -z "$shared" ] || { cp -a -u --reflink=always --remove-destination -T ${borrowedRootfs} . 2>&-; echo shared; }
`;
// LXD stores disks as NOCOW files, and btrfs reflinks only between files with the same NOCOW flag.
const shareDiskScript = `
cd -- "$1" || exit 1
share() { cp --reflink=always ${borrowedRootfs}/${machineDiskFile} next.img; }
rm -f next.img
again() { rm -f next.img; : >next.img; chattr $1 next.img && share; }
{ share || again +C || again -C; } 2>&- && mv next.img ${machineDiskFile} && echo shared
rm -f next.img
`;

/**
 * Makes a volume a copy of a host directory, and returns whether the two share their data, as they can on one
 * btrfs or XFS. The directory may belong to a hostile running container, so it is only read, without following
 * symlinks, and never as the host's root.
 */
export async function fillFromDirectory(
  deps: FillDeps,
  filling: DirectoryCopyRequest,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<boolean> {
  const draft = await readTreeOwnership(deps, dirname(filling.rootfs), signal);
  const source = withProgress(
    deps,
    (call, until, input) => {
      const command = withForeignNamespaceMount(filling, describeCall(deps, filling, call));
      return streamCommandOutput(
        deps.sessions,
        { ...command, doing: `reading ${filling.directory}` },
        until,
        input,
      );
    },
    report,
  );
  const isShared = await (filling.isDisk ? fillDisk : fillFiles)(deps, { filling, draft, source }, signal);
  // Flushed, because the original is not used again after the last pass.
  if (filling.pass !== 'changing') await flushFiles(deps.files, draft.directory, signal);
  return isShared;
}

interface Work {
  readonly filling: DirectoryCopyRequest;
  readonly draft: OwnedTree;
  readonly source: VolumeSource;
}

async function fillDisk(deps: FillDeps, work: Work, signal: AbortSignal): Promise<boolean> {
  const device = await findRawDevice(work.filling.rootfs);
  if (device === undefined && (await share(deps, work, shareDiskScript, signal))) return true;
  await runWithStreamedInput(
    deps.sessions,
    buildReceiveBlocksCommand(work.draft, device),
    (output, until) => work.source({ kind: 'blocks', snapshot: undefined }, until, output),
    signal,
  );
  return false;
}

async function fillFiles(deps: FillDeps, work: Work, signal: AbortSignal): Promise<boolean> {
  const { files, sessions } = deps;
  const { filling, draft, source } = work;
  const isChanging = filling.pass === 'changing';
  const forgetIndex = (): Promise<string> =>
    files.run('rm', ['-f', '--', join(draft.directory, indexFile)], signal);
  await requireUsualIds(deps, filling, signal);
  await requireAdoptable(files, filling, signal);
  // Snapshots are compared by content, and identical files stay untouched, so that the copies share what the
  // originals share.
  if (filling.pass === 'snapshot') await forgetIndex();
  else await touchChangedFiles(sessions, { draft, source, isChanging }, signal);
  const isShared = await share(deps, work, shareFilesScript, signal);
  const call = {
    kind: 'files',
    snapshot: undefined,
    isChanging,
    isInPlace: false,
    isCompared: filling.pass === 'snapshot',
  } as const;
  await pullFiles(sessions, { draft, source }, call, signal);
  if (filling.pass === 'last') await forgetIndex();
  return isShared;
}

async function share(
  deps: FillDeps,
  { filling, draft }: Work,
  script: string,
  signal: AbortSignal,
): Promise<boolean> {
  const copy = asContainerRoot(draft, ['sh', '-c', script, 'share', filling.rootfs]);
  const shown = withForeignNamespaceMount(
    filling,
    withIdmappedMountNoSymlinks(copy, borrowedRootfs, filling, draft.ids),
  );
  // A file system without idmapped mounts fails here, and then nothing is shared.
  return (await read(deps, shown, filling, signal, [1])).includes('shared');
}

/** Files with higher IDs would silently be copied as owned by `nobody`. */
async function requireUsualIds(
  deps: FillDeps,
  filling: DirectoryCopyRequest,
  signal: AbortSignal,
): Promise<void> {
  const last = `+${filling.base + sharedVolumeIdMap.count - 1}`;
  const args = [borrowedRootfs, '(', '-uid', last, '-o', '-gid', last, ')', '-printf', '/%P', '-quit'];
  const found = await read(
    deps,
    withForeignNamespaceMount(filling, { program: 'find', args }),
    filling,
    signal,
    [1],
  );
  if (found === '') return;
  throw new HostError(
    'NotSupported',
    `${found} belongs to a user or group above ${sharedVolumeIdMap.count - 1}, which is not supported here; change its owner first`,
  );
}

function read(
  { sessions }: FillDeps,
  command: Command,
  { directory }: DirectoryCopyRequest,
  signal: AbortSignal,
  tolerated: readonly number[],
): Promise<string> {
  return text(
    streamCommandOutput(sessions, { ...command, doing: `reading ${directory}`, tolerated }, signal),
  );
}

function describeCall({ idMap }: FillDeps, { base }: DirectoryCopyRequest, call: TransferCall) {
  const ids = fileAccessIdMapOf({ ...sharedVolumeIdMap, base }, idMap);
  const tree = { directory: foreignMountDirectory, owner: -1, ids, storedAs: base };
  if (call.kind === 'index') return buildFileIndexCommand(tree, call.isChanging);
  return call.kind === 'files'
    ? buildSendFilesCommand(tree, call)
    : buildSendBlocksCommand(foreignMountDirectory);
}
