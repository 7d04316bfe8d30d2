import { join } from 'node:path';
import { isHostError } from '../../exec/host-error.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { flushFiles } from '../content/copy-files.ts';
import type { PoolFiles } from '../pool-files.ts';
import { findRawDevice, rawMarker } from '../raw/raw-device.ts';
import { fetchFingerprints, hasUsableFingerprintPairs, recordFingerprintPairs } from './refresh-files.ts';
import { receiveFiles, receiveStateFiles, type FilesPass } from './sync-files.ts';
import type { CrossClusterSnapshotSource } from './volume-transfer.ts';

// Sanitizes a received tree, because the host's root mounts rootfs/ and opens the files beside it. Saved memory is removed,
// because QEMU would load it.
const sealScript = `
[ -d "$1/rootfs" ] && [ ! -L "$1/rootfs" ] || { echo 'what has arrived has no root file system' >&2; exit 1; }
find "$1" -mindepth 1 -maxdepth 1 ! -name rootfs \\( ! -type f -o -links +1 -o -name memory -o -name memory.json -o -name ${rawMarker} \\) \\
  -exec rm -rf --one-file-system -- {} + || exit
[ "$2" = false ] || mkdir -- "$1/${rawMarker}"
`;

/**
 * Makes a copy of the volume match another cluster's snapshot. Only files are transferred, with the privileges of the
 * container's root: the kernel and root would parse a btrfs or ZFS stream, and neither is hardened against a malicious one.
 */
export async function receiveCrossClusterSnapshot(
  { files, sessions }: { readonly files: PoolFiles; readonly sessions: SessionRunner },
  { draft, allowance, hasSubvolumes }: Pick<FilesPass, 'allowance' | 'draft' | 'hasSubvolumes'>,
  { source, isDisk }: CrossClusterSnapshotSource,
  signal: AbortSignal,
): Promise<void> {
  const tools = { files, sessions };
  const hasFingerprints =
    hasSubvolumes === true && (await fetchFingerprints(tools, { draft, source }, signal));
  const pass = {
    draft,
    allowance,
    hasSubvolumes,
    source,
    offer: { hasDisk: isDisk },
    snapshot: undefined,
    isFirst: false,
    isChanging: false,
    isUnrelated: true,
    hasPairs: hasFingerprints && (await hasUsableFingerprintPairs(tools, draft, signal)),
  };
  try {
    await receiveFiles(tools, pass, signal);
    if (hasFingerprints) await recordFingerprintPairs(tools, draft, true, signal);
  } catch (error) {
    if (!hasFingerprints || !isHostError(error, 'NoSpace')) throw error;
    // The lists count towards the copy's size, so the data may fit without them.
    await recordFingerprintPairs(tools, draft, false, signal);
    await receiveFiles(tools, { ...pass, hasPairs: false }, signal);
  }
  await receiveStateFiles(sessions, pass, signal);
  const isRaw = (await findRawDevice(join(draft.directory, 'rootfs'))) !== undefined;
  await files.run('sh', ['-c', sealScript, 'seal', draft.directory, `${isRaw}`], signal);
  await flushFiles(files, draft.directory, signal);
}
