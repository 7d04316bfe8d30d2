import type { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { isApiError } from '../../../api/api-error.ts';
import { isJsonObject } from '../../../base/json-object.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { HostError } from '../../exec/host-error.ts';
import { minIdCount, maxIds } from '../../exec/id-map.ts';
import type { CopyPrivileges, TreeCopyRequirements } from '../content/tree-copy-requirements.ts';
import type { DiskSpace } from '../file-system-size-for-disk-file.ts';

/**
 * A volume on another member or in another pool. The receiver drives a transfer by calls, and the sender only responds. A
 * response ends with an error unless it is complete. `input` is the receiver's side of a two-way protocol.
 */
export type VolumeSource = (
  call: TransferCall,
  signal: AbortSignal,
  input?: Readable,
) => AsyncIterable<Buffer>;

export type TransferCall =
  /** Returns a `VolumeOffer` as JSON. */
  | { readonly kind: 'offer' }
  /** Returns `TreeCopyRequirements` as JSON. The calls that follow name the `rights` that those needs require. */
  | { readonly kind: 'survey'; readonly snapshot: string | undefined }
  /** Returns about how many bytes a full copy sends, as a decimal number. */
  | { readonly kind: 'size'; readonly snapshot: string | undefined }
  /** Returns the list of nested btrfs subvolumes: see `subvolumes.ts`. */
  | { readonly kind: 'subvolumes'; readonly snapshot: string | undefined }
  /** Returns a tarball of `rootfs/`, for trees that rsync cannot transfer. */
  | { readonly kind: 'archive'; readonly snapshot: string | undefined; readonly rights: CopyPrivileges }
  /** Lists the volume's files, so that the receiver can detect which have changed since its last pass. */
  | {
      readonly kind: 'index';
      readonly snapshot?: string | undefined;
      readonly isChanging: boolean;
      readonly rights?: CopyPrivileges | undefined;
    }
  /** Runs the rsync protocol, which every driver supports. */
  | {
      readonly kind: 'files';
      readonly snapshot: string | undefined;
      readonly isChanging: boolean;
      readonly isInPlace: boolean;
      /** Files are compared by their checksums, regardless of their times. */
      readonly isCompared?: boolean;
      /** Absent if the receiver has not called `survey`. */
      readonly rights?: CopyPrivileges | undefined;
    }
  /** Runs rsync for a peer outside the cluster: see `peer-rsync.ts`. Other members cannot make this call. */
  | { readonly kind: 'peer'; readonly snapshot: string | undefined; readonly hardLinks: boolean }
  /** Runs the `muster-blocks` protocol for a VM's disk, or for another large file, whose path is percent-encoded. */
  | { readonly kind: 'blocks'; readonly snapshot: string | undefined; readonly path?: string }
  /** Returns the output of `muster-pieces list`. Fails unless the pool is btrfs. */
  | { readonly kind: 'fingerprints'; readonly snapshot: string | undefined }
  /** Returns a tarball of the files beside `rootfs/`, such as the state of a TPM. */
  | { readonly kind: 'state'; readonly snapshot: string | undefined }
  /**
   * Returns the driver's native stream. The sender keeps what it sent under `tag`, and sends only the changes
   * since `parent`.
   */
  | {
      readonly kind: 'stream';
      readonly snapshot: string | undefined;
      readonly tag: string;
      readonly parent: string | undefined;
      /** Asks for the raw disk instead of the file system: see `formatWithRawDisk`. */
      readonly isRaw?: true;
    }
  /** The sender drops what it kept under tags that begin with this one. */
  | { readonly kind: 'end'; readonly tag: string };

export interface VolumeOffer {
  /** Oldest first. */
  readonly snapshots: readonly string[];
  /** These fields have the same meaning as in `VolumeSpec`. */
  readonly isShared: boolean;
  readonly idCount?: number | undefined;
  /** Whether the `state` call has anything to send. */
  readonly hasState: boolean;
  /** Whether the `blocks` call has anything to send. */
  readonly hasDisk?: boolean;
  /** The size of the volume's disk, if it is a raw disk. */
  readonly rawBytes?: number | undefined;
  /** The length of the volume's disk, if it is a file. Earlier releases do not send this field. */
  readonly fileBytes?: number | undefined;
  /** The stream format that the sender supports for this volume. Absent if it can send only files. */
  readonly format?: string | undefined;
  /** Set for a volume that is a block device. */
  readonly sizeBytes?: number | undefined;
}

/** A snapshot in another cluster. Its own description is not trusted: all settings of the disk are local. */
export interface CrossClusterSnapshotSource {
  readonly kind: 'foreign';
  readonly source: VolumeSource;
  /** The volume is a VM's root disk or a block volume. */
  readonly isDisk: boolean;
  /** The volume's size limit. */
  readonly sizeBytes?: number | undefined;
  /** The source is in this cluster, and the namespace allows privileged containers, so a shared volume accepts their files. */
  readonly isTrusted?: boolean;
}

/** One pass of a transfer. After a failure, the next pass resumes from the received data, which `deleteVolume` removes. */
export interface ReceiveVolumeRequest {
  /** The local name. An existing volume is replaced, along with its snapshots. */
  readonly volume: string;
  readonly source: VolumeSource;
  readonly offer: VolumeOffer;
  /** Distinguishes this receiver from others of the same volume: see `receiverTagOf`. */
  readonly tag: string;
  /** See `VolumeSpec.sizeBytes`. The default is the size in the sender's offer. */
  readonly sizeBytes?: number | undefined;
  /** See `VolumeSpec.disk`. The disk gets the size that it has at the sender. */
  readonly disk?: DiskSpace | undefined;
  /** The volume will get a size limit. A pool without quotas then fails the first pass, instead of after the move. */
  readonly isLimited?: boolean;
  /** Fetch only the snapshots, because the volume itself arrives another way. */
  readonly isLeftOut?: boolean;
  /** The transfer will be repeated, so a driver may keep state for incremental passes. */
  readonly isRepeated?: boolean;
  /** Local volumes with an older copy of the same data, the newest first. The transfer starts from one, and leaves it as it is. */
  readonly bases?: readonly string[];
  /** The sender may ask for the volume again, so a driver with streams keeps the last one as their common base. */
  readonly keepsBase?: boolean;
  /** The source is still changing. This pass only shortens the next one, and creates no volume. */
  readonly isChanging: boolean;
}

// The timeout of the `end` call. It also follows a cancelled transfer, so it cannot use that transfer's signal.
const endMs = 5_000;
const maxSurveyBytes = 4_096;
/** A call must fit into a URL. */
export const maxEncodedPath = 2_000;

export function receiverTagOf(name: string): string {
  return sha256Hex(name).slice(0, 12);
}

export async function readOffer(source: VolumeSource, signal: AbortSignal): Promise<VolumeOffer> {
  const offer = await json(source({ kind: 'offer' }, signal));
  const { snapshots, isShared, hasState, hasDisk, format, sizeBytes, idCount, rawBytes, fileBytes } =
    isJsonObject(offer) ? offer : {};
  if (!Array.isArray(snapshots))
    throw new HostError('NotSupported', 'reading the offer of a volume: it lists no snapshots');
  return {
    snapshots: snapshots.map(readName),
    isShared: isShared === true,
    hasState: hasState === true,
    hasDisk: hasDisk === true,
    format: readOptional(format),
    ...(typeof sizeBytes === 'number' ? { sizeBytes } : {}),
    ...(typeof rawBytes === 'number' ? { rawBytes } : {}),
    ...(typeof fileBytes === 'number' ? { fileBytes } : {}),
    ...(typeof idCount === 'number' && idCount > minIdCount ? { idCount: Math.min(idCount, maxIds) } : {}),
  };
}

/**
 * Asks the sender what copying the tree needs. Returns undefined if the sender's release lacks the `survey` call. Such a sender
 * rejects what it cannot send.
 */
export async function fetchCopyRequirements(
  source: VolumeSource,
  snapshot: string | undefined,
  signal: AbortSignal,
): Promise<TreeCopyRequirements | undefined> {
  let text = '';
  try {
    for await (const chunk of source({ kind: 'survey', snapshot }, signal)) {
      text += chunk.toString();
      if (text.length > maxSurveyBytes)
        throw new HostError('NotSupported', 'reading the survey of a volume: it is too long');
    }
  } catch (error) {
    if (isApiError(error, 'BadRequest')) return undefined;
    throw error;
  }
  const survey: unknown = JSON.parse(text);
  const { highestId, isPrivileged, needsArchive, cause } = isJsonObject(survey) ? survey : {};
  return {
    highestId: typeof highestId === 'number' ? highestId : 0,
    isPrivileged: isPrivileged === true,
    needsArchive: needsArchive === true,
    cause: typeof cause === 'string' ? cause : '',
  };
}

/** Notifies the sender that the transfer is over. A sender that misses this cleans up a day later. */
export async function endTransfer(source: VolumeSource, tag: string): Promise<void> {
  await Array.fromAsync(source({ kind: 'end', tag }, AbortSignal.timeout(endMs))).catch(() => undefined);
}

/** Returns the same call for a snapshot instead of its volume. */
export function toSnapshotCall(call: TransferCall, snapshot: string): TransferCall {
  return call.kind === 'offer' || call.kind === 'end' ? call : { ...call, snapshot };
}

export function parseCall(text: string): TransferCall {
  const call: unknown = JSON.parse(text);
  const {
    kind,
    snapshot,
    tag,
    parent,
    isChanging,
    isInPlace,
    isCompared,
    isRaw,
    path,
    rights: asked,
  } = isJsonObject(call) ? call : {};
  const rights = (['usual', 'wide', 'hostRoot'] as const).find((one) => one === asked);
  const surveyed = rights === undefined ? {} : { rights };
  switch (kind) {
    case 'offer':
      return { kind };
    case 'index':
      return { kind, snapshot: readOptional(snapshot), isChanging: isChanging === true, ...surveyed };
    case 'archive':
      return { kind, snapshot: readOptional(snapshot), rights: rights ?? 'usual' };
    case 'files':
      return {
        kind,
        snapshot: readOptional(snapshot),
        isChanging: isChanging === true,
        isInPlace: isInPlace === true,
        ...(isCompared === true ? { isCompared } : {}),
        ...surveyed,
      };
    case 'blocks':
      return { kind, snapshot: readOptional(snapshot), ...(path !== undefined && { path: readPath(path) }) };
    case 'fingerprints':
    case 'size':
    case 'state':
    case 'subvolumes':
    case 'survey':
      return { kind, snapshot: readOptional(snapshot) };
    case 'stream':
      return {
        kind,
        snapshot: readOptional(snapshot),
        tag: readName(tag),
        parent: readOptional(parent),
        ...(isRaw === true ? { isRaw } : {}),
      };
    case 'end':
      return { kind, tag: readName(tag) };
    default:
      throw new HostError('NotSupported', 'reading a transfer request: this release does not know its kind');
  }
}

/** Names are validated, because they become parts of paths. */
function readName(name: unknown): string {
  if (typeof name === 'string' && /^[a-z0-9][a-z0-9._-]{0,254}$/.test(name)) return name;
  throw new HostError(
    'NotSupported',
    'reading a name in a transfer: it must consist of lower-case letters, digits, dots, dashes and underscores',
  );
}

/** `muster-blocks` resolves the path, and stays within the volume. */
function readPath(path: unknown): string {
  if (typeof path === 'string' && path.length <= maxEncodedPath && /^[\w%./-]+$/.test(path)) return path;
  throw new HostError(
    'NotSupported',
    `reading a path in a transfer: it must be percent-encoded, in at most ${maxEncodedPath} bytes`,
  );
}

function readOptional(name: unknown): string | undefined {
  return name === undefined ? undefined : readName(name);
}
