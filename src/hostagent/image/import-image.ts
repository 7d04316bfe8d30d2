import { isDeepStrictEqual } from 'node:util';
import { isApiError } from '../../api/api-error.ts';
import type { Image } from '../../api/generated/image.ts';
import { defaultNamespace } from '../../api/names.ts';
import { originalOfSharedCopy } from '../../api/sharing.ts';
import { images as resource } from '../../api/generated/resources.ts';
import { formatImageSource } from '../../api/image/image-source.ts';
import { pickRequirements } from '../../api/image/requirements.ts';
import { keyOf } from '../../api/resource.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { describeError } from '../../base/describe-error.ts';
import { createDeadline, type Deadline } from '../../base/deadline.ts';
import type { Informer } from '../../runtime/informer.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import type { Jobs, ReportProgress } from '../shared/jobs.ts';
import { findInstanceTypeMismatch } from './find-instance-type-mismatch.ts';
import { readImageQuota, type ImageSizeCheck } from './image-quota.ts';
import type { ContentSource, ImageStore, StoredImage } from './image-store.ts';
import {
  downloadUnlessRejected,
  PermanentFailure,
  type IdentifiedSource,
  type RejectedDownloads,
} from './rejected-sources.ts';
import { reportImageStatus as notify, reportFailure } from './report-image.ts';

/** Opens the image's source. `wantedDigest` selects one of several versions. */
export type OpenImageSource = (
  image: Image,
  wantedDigest: string | undefined,
  reportProgress: ReportProgress,
  signal: AbortSignal,
) => Promise<ImageSource>;

export interface ImageSource extends ContentSource, IdentifiedSource {
  /** Properties from the source, which override those in the image's own metadata. */
  readonly properties?: Readonly<Record<string, string>> | undefined;
  /** The expected digest, if the source provides one. */
  readonly digest?: string | undefined;
  /** Receives the result, if a client is waiting for it. */
  readonly settle?: (error?: unknown) => void;
}

export interface ImportDeps extends AgentTools {
  readonly images: Pick<Informer<Image>, 'list'>;
  readonly store: Pick<ImageStore, 'add' | 'find'>;
  readonly openSource: OpenImageSource;
  /** Takes the upload that a client is offering for the image with this key. */
  readonly takeUpload: (key: string) => ImageSource | undefined;
  readonly hasUpload: (key: string) => boolean;
  readonly keepUpload: (key: string) => void;
  readonly jobs: Jobs;
  readonly wake: (key: string) => void;
  readonly arrivals: Arrivals;
  /** Failures by key, so that retries back off. */
  readonly failures: Map<string, Failure>;
  readonly rejections: RejectedDownloads;
}

/** Counts the imports whose content is fully received. That content must be kept although no Image refers to it yet. */
interface Arrivals {
  begun: number;
  running: number;
}

interface Failure {
  readonly desired: readonly unknown[];
  readonly count: number;
  readonly retryAtMs: number;
}

// A missing file is checked again soon, because the user may be about to copy it there.
const missingFileRecheckMs = 5_000;
// How long to wait for a missing file. `muster import` always uploads its disks after creating the Image, but any other file
// may really be missing, which the user should learn soon.
const uploadGraceMs = { ofImport: 60_000, other: 3_000 };
// An import that finishes within this time reports no progress.
const firstLookMs = 1_000;
const progressEveryMs = 10_000;
export const longestImportMs = 3 * 3_600_000;
/** That time starts again after this much data. A trickle must not hold a worker for ever. */
const progressBytes = 1024 ** 3;
const firstRetryMs = 10_000;
const lastRetryMs = 15 * 60_000;
// A permanent failure is rarely retried, because registries count each request for a manifest as a pull.
const permanentRecheckMs = 3_600_000;
const lastFileRetryMs = 60_000;

/** Starts the import job, or reports its progress. */
export async function importImage(
  deps: ImportDeps,
  stored: Image,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { clock, clusterApi, failures, jobs, memberName, wake } = deps;
  const key = keyOf(stored);
  const failure = failures.get(key);
  // A client that offers an upload is waiting for the result.
  const waitMs = deps.hasUpload(key) ? 0 : (failure?.retryAtMs ?? 0) - clock.monotonicMs();
  if (waitMs > 0 && isDeepStrictEqual(failure?.desired, attemptOf(stored))) return { recheckMs: waitMs };
  const request = { on: key, doing: `importing ${formatImageSource(stored)}`, wake: () => wake(key) };
  try {
    const progress = jobs.find(request);
    if (progress !== undefined) {
      // The job may be waiting behind the namespace's other imports.
      deps.keepUpload(key);
      await notify(
        deps,
        stored,
        { name: memberName, state: 'Fetching', message: progress, byteProgress: jobs.findBytes(key) },
        undefined,
        signal,
      );
      return { recheckMs: progressEveryMs };
    }
    await jobs.cancel(key);
    // The last job's result may be in the API but not yet in the cache. The cache update will trigger another reconcile.
    const current = await clusterApi.get(resource, stored.metadata, signal);
    if (!isSameRequest(stored, current) || current.status?.digest !== stored.status?.digest) return undefined;
    jobs.ensure(request, (reportProgress, until) => bring(deps, current, reportProgress, until));
    return { recheckMs: firstLookMs };
  } catch (error) {
    signal.throwIfAborted();
    // An API error, such as a write conflict, is not a failed import. It is retried without being reported.
    if (isApiError(error)) throw error;
    const isMissing = isHostError(error, 'NotFound');
    if (isMissing && mayAwaitUpload(deps, stored)) return { recheckMs: firstLookMs };
    const retryMs =
      isMissing && stored.spec.source.file !== undefined ? undefined : noteFailure(deps, stored, error);
    await reportFailure(deps, stored, error, signal, isMissing ? 'FileNotFound' : 'ImportFailed');
    if (retryMs !== undefined) {
      deps.logger.warn({ image: key, reason: describeError(error), retryMs }, 'importing an image failed');
      return { recheckMs: retryMs };
    }
    return { recheckMs: missingFileRecheckMs };
  }
}

/** A client creates the Image before it uploads the content, so the file of a new Image is not reported as missing. */
function mayAwaitUpload({ clock, hasUpload }: ImportDeps, stored: Image): boolean {
  const isOfImport = stored.metadata.annotations?.[exportedAnnotation] !== undefined;
  const graceMs = isOfImport ? uploadGraceMs.ofImport : uploadGraceMs.other;
  const ageMs = clock.now() - Date.parse(stored.metadata.creationTimestamp ?? '');
  return stored.spec.source.file !== undefined && (Math.abs(ageMs) < graceMs || hasUpload(keyOf(stored)));
}

function noteFailure({ clock, failures }: ImportDeps, stored: Image, error: unknown): number {
  const key = keyOf(stored);
  const desired = attemptOf(stored);
  const before = failures.get(key);
  const count = isDeepStrictEqual(before?.desired, desired) ? (before?.count ?? 0) + 1 : 0;
  const backoffMs = Math.min(
    firstRetryMs * 2 ** count,
    stored.spec.source.file === undefined ? lastRetryMs : lastFileRetryMs,
  );
  const retryMs = error instanceof PermanentFailure ? permanentRecheckMs : backoffMs;
  failures.set(key, { desired, count, retryAtMs: clock.monotonicMs() + retryMs });
  return retryMs;
}

/** Extends a check of a download's size, so that it also renews the deadline. */
export function withDeadlineRenewal(
  deadline: Deadline,
  check: (sizeBytes: number) => void,
): (sizeBytes: number) => void {
  let renewedAtBytes = 0;
  return (sizeBytes) => {
    check(sizeBytes);
    if (sizeBytes - renewedAtBytes < progressBytes) return;
    renewedAtBytes = sizeBytes;
    deadline.renew();
  };
}

async function bring(
  deps: ImportDeps,
  stored: Image,
  reportProgress: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { arrivals, clock, failures, openSource } = deps;
  using deadline = createDeadline(clock, longestImportMs, `importing ${formatImageSource(stored)}`, signal);
  const wanted = stored.status?.digest ?? stored.spec.digest;
  const checkSize = withDeadlineRenewal(deadline, await readImageQuota(deps.clusterApi, stored, signal));
  try {
    if (await takeFromBeside(deps, stored, { wanted, checkSize }, signal)) return;
  } catch (error) {
    deps.takeUpload(keyOf(stored))?.settle?.(error);
    throw error;
  }
  const source = await openSource(stored, wanted, reportProgress, deadline.signal);
  using arrival = blockImageRemoval(arrivals);
  try {
    const image = await addImage(
      deps,
      stored,
      { ...arrival.watch(source), digest: wanted ?? source.digest, checkSize },
      deadline.signal,
    );
    const message = `imported from ${source.description}, ${image.sizeBytes} bytes`;
    // Retry the report through a leader election, because an upload cannot be repeated if the import fails.
    await retryDuringElection(() => report(deps, stored, image, message, signal));
    failures.delete(keyOf(stored));
    source.settle?.();
  } catch (error) {
    source.settle?.(error);
    throw error;
  }
}

/** Stores the content of the source, if it has the source's digest and the Image's type. */
export function addImage(
  { rejections, store }: ImportDeps,
  stored: Image,
  source: ImageSource,
  signal: AbortSignal,
): Promise<StoredImage> {
  const add = async (): Promise<StoredImage> => {
    const image = await store.add(source, source.digest, signal);
    const wrong = findInstanceTypeMismatch(stored, image);
    if (wrong !== undefined) throw new HostError('NotSupported', `checking ${source.description}: ${wrong}`);
    return { ...image, properties: { ...image.properties, ...source.properties } };
  };
  return downloadUnlessRejected(rejections, { image: stored, source }, add, signal);
}

/** Prevents the removal of any content on this member, from `begin` until it is disposed. */
export function blockImageRemoval(arrivals: Arrivals) {
  const own = { running: 0 };
  const begin = (): void => {
    own.running = 1;
    arrivals.begun += 1;
    arrivals.running += 1;
  };
  return {
    begin,
    /** Wraps the source so that `begin` is called after its last byte. */
    watch: (source: ImageSource): ImageSource => ({
      ...source,
      open: async (signal) => (await source.open(signal)).once('end', begin),
    }),
    [Symbol.dispose]() {
      arrivals.running -= own.running;
    },
  };
}

/** Reuses the content of another Image in the namespace, or of the original of a shared one. Returns whether it did. */
async function takeFromBeside(
  deps: ImportDeps,
  stored: Image,
  { wanted, checkSize }: { readonly wanted: string | undefined; readonly checkSize: ImageSizeCheck },
  signal: AbortSignal,
): Promise<boolean> {
  const { namespace, uid } = stored.metadata;
  // A shared copy's origin can be trusted: admission lets only the sharing controller mark a copy and write its spec.
  const origin = originalOfSharedCopy(stored) === undefined ? namespace : defaultNamespace;
  const twins = deps.images
    .list()
    .filter(
      ({ metadata, status }) =>
        metadata.namespace === origin && metadata.uid !== uid && status?.digest === wanted,
    );
  if (wanted === undefined || twins.length === 0) return false;
  using arrival = blockImageRemoval(deps.arrivals);
  arrival.begin();
  const known = await deps.store.find(wanted);
  if (known === undefined || findInstanceTypeMismatch(stored, known) !== undefined) return false;
  checkSize(known.sizeBytes);
  // An image's requirements come from its remote's index, not its content, so copy them from the Images with this digest.
  const requirements = twins.flatMap(({ status }) => Object.entries(pickRequirements(status?.properties)));
  const properties = { ...known.properties, ...Object.fromEntries(requirements) };
  await report(
    deps,
    stored,
    { ...known, properties },
    'another image of the namespace has the same content',
    signal,
  );
  return true;
}

/** Reports the finished import. Retries on a conflict, so that a concurrent write to the Image does not waste the import. */
async function report(
  deps: ImportDeps,
  stored: Image,
  image: StoredImage,
  message: string,
  signal: AbortSignal,
): Promise<void> {
  const ready = { name: deps.memberName, state: 'Ready' } as const;
  const imported = { status: 'True', reason: 'Imported', message } as const;
  const isReported = await retryOnConflict(async () => {
    const current = await deps.clusterApi.get(resource, stored.metadata, signal);
    if (!isSameRequest(stored, current)) return false;
    await notify(deps, current, ready, image, signal, imported);
    return true;
  });
  if (isReported) deps.events.record(stored, 'Normal', 'Imported', message);
}

function isSameRequest(stored: Image, current: Image | undefined): current is Image {
  return current !== undefined && isDeepStrictEqual(requestOf(stored), requestOf(current));
}

function requestOf({ metadata: { uid }, spec: { source, digest } }: Image): readonly unknown[] {
  return [uid, source, digest];
}

/** A new `spec.refresh` ends the wait after a failure. */
function attemptOf(image: Image): readonly unknown[] {
  return [...requestOf(image), image.spec.refresh];
}
