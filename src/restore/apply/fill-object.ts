import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { images } from '../../api/generated/resources.ts';
import type { Resource } from '../../api/resource.ts';
import { isReady, waitThroughFailures, waitUnlessFailing } from '../client.ts';
import type { RestoreJob } from '../restore-job.ts';
import type { Item } from '../sources/read-contents.ts';
import type { RestoreSource } from '../sources/source.ts';
import { describeStagedImage, releaseImage, stageDisk } from './stage-disk.ts';

interface Filling<T extends Snapshot | StorageVolume> {
  readonly resource: Resource<T>;
  readonly item: Item;
  /** Where the content is staged, if it has to be before the object exists. */
  readonly member: string | undefined;
  /** Creates the object, with this Image as its source. */
  readonly create: (image: Readonly<Record<'expiresAt' | 'name', string>>) => Promise<T>;
}

/** Creates a volume or Snapshot, and waits until it has the item's content. A stream stands in for the Image that it names. */
export async function fillObject<T extends Snapshot | StorageVolume>(
  job: RestoreJob,
  source: RestoreSource,
  { resource, item, member, create }: Filling<T>,
): Promise<T> {
  const { own } = job;
  const staged = describeStagedImage(job);
  const stage = (on: string | undefined) =>
    stageDisk(job, item, on, (empty) => source.fill(empty, item), staged);
  const early = source.stream === undefined ? await stage(member) : undefined;
  const created = await create(staged);
  const placed = await waitUnlessFailing(
    own,
    resource,
    created,
    ({ status }) => status?.member !== undefined,
  );
  const wait = (signal: AbortSignal) => waitUnlessFailing({ ...own, signal }, resource, created, isReady);
  if ((await source.stream?.(placed, item.uid, wait)) === true) return created;
  const image = early ?? (await stage(placed.status?.member));
  await job.report(`unpacking ${item.name}`);
  await waitUnlessFailing(own, resource, created, async (seen) => {
    // Fail if the Image is gone, because the object would wait for hours.
    if (!isReady(seen)) await waitThroughFailures(own, images, image, () => true);
    return isReady(seen);
  });
  await releaseImage(job, image);
  return created;
}
