import { isDeepStrictEqual } from 'node:util';
import type { Image } from '../../api/generated/image.ts';
import { permanentFailureNote } from '../../api/image/image-source.ts';
import { keyOf } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { isHostError } from '../exec/host-error.ts';
import { NotFetchedError } from './not-fetched-error.ts';

/** The downloaded content is unusable, and downloading it again would not help. */
export class PermanentFailure extends Error {
  override readonly name = 'PermanentFailure';
}

export interface IdentifiedSource {
  /** For a download: returns a string that changes with the content, without downloading it. */
  readonly identify?: (signal: AbortSignal) => Promise<string>;
}

/** The rejected downloads, by the key of their Image. */
export type RejectedDownloads = Map<string, Rejection>;

interface Rejection {
  readonly request: readonly unknown[];
  readonly identity: string;
  readonly error: PermanentFailure;
}

/** Runs `download`, unless the same content has already been found unusable for the same spec. */
export async function downloadUnlessRejected<T>(
  rejections: RejectedDownloads,
  { image, source: { identify } }: { readonly image: Image; readonly source: IdentifiedSource },
  download: () => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  if (identify === undefined) return download();
  const key = keyOf(image);
  const { source, digest, refresh } = image.spec;
  const request = [image.metadata.uid, source, digest, refresh];
  const known = rejections.get(key);
  const isSameRequest = known !== undefined && isDeepStrictEqual(known.request, request);
  if (isSameRequest && known.identity === (await identify(signal))) throw known.error;
  rejections.delete(key);
  try {
    return await download();
  } catch (cause) {
    if (signal.aborted || !isAboutContent(cause)) throw cause;
    const error = new PermanentFailure(`${describeError(cause)}; ${permanentFailureNote}`);
    rejections.set(key, { request, error, identity: await identify(signal).catch(() => '') });
    throw error;
  }
}

/**
 * Whether an error is caused by the content. Network errors, timeouts and a full disk have other codes, and a program
 * that exits with an error has read the content.
 */
function isAboutContent(error: unknown): boolean {
  if (error instanceof NotFetchedError) return false;
  return (
    isHostError(error, 'NotSupported') ||
    (isHostError(error, 'CommandFailed') && error.failed?.exitCode !== undefined)
  );
}
