import type { ReportProgress } from '../../shared/jobs.ts';
import type { VolumeImage } from '../driver.ts';
import { unpackImage, type UnpackTarget, type UnpackTools } from './unpack-image.ts';
import { unpackStream } from './unpack-stream.ts';

export function unpackImageOrStream(
  tools: UnpackTools,
  image: VolumeImage,
  target: UnpackTarget,
  report: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { stream } = image;
  return stream === undefined
    ? unpackImage(tools, image, target, report, signal)
    : unpackStream(tools, { ...image, stream }, target, signal);
}

/** Whether other volumes may want the same content, so that a pool should keep it unpacked. */
export function isWorthCaching({ isData, isOfOneHost, keepsHostname, stream }: VolumeImage): boolean {
  // All tenants share the cache by digest, so it must not depend on how one of them has the image unpacked.
  return isData !== true && isOfOneHost !== true && keepsHostname !== true && stream === undefined;
}
