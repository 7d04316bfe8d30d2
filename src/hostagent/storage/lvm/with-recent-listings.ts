import type { Clock } from '../../../base/clock.ts';
import type { BlockDevices, Disk, DiskListing } from '../block/block-devices.ts';
import { RecentListings } from '../block/recent-listings.ts';

/** Adds the effect of each change to the recent listing of its pool. */
export function withRecentListings(devices: BlockDevices, clock: Clock): BlockDevices {
  const listings = new RecentListings<DiskListing>(clock);
  const add = (listing: DiskListing, disk: Disk): DiskListing => ({
    ...listing,
    disks: [...listing.disks, disk],
  });
  const drop = (listing: DiskListing, { id }: Disk): DiskListing => ({
    ...listing,
    disks: listing.disks.filter((disk) => disk.id !== id),
  });
  return {
    ...devices,
    list: (pool, signal, freshness = 'current') =>
      listings.read(pool, freshness, () => devices.list(pool, signal)),
    apply: (pool, ...rest) => listings.change(pool, () => devices.apply(pool, ...rest)),
    create: (pool, ...rest) => listings.change(pool, () => devices.create(pool, ...rest), add),
    clone: (pool, ...rest) => listings.change(pool, () => devices.clone(pool, ...rest), add),
    rename: (pool, disk, name, signal) =>
      listings.change(
        pool,
        () => devices.rename(pool, disk, name, signal),
        (listing) => add(drop(listing, disk), { name, id: disk.id }),
      ),
    remove: (pool, disk, signal) =>
      listings.change(
        pool,
        () => devices.remove(pool, disk, signal),
        (listing) => drop(listing, disk),
      ),
  };
}
