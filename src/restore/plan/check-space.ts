import { humanizeBytes } from '../../api/formats/quantity.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import {
  type StorageQuota,
  chooseTrashItemsToEvict,
  isDisposableItem,
  listEvictableTrashItems,
  sumItemBytes,
} from '../../api/storage/trash-drops.ts';
import { isOnlineOrEvacuated } from './plan-refill.ts';
import {
  isOnline,
  listFreeBytes,
  type RestorePlanFacts,
  type PlannedDisk,
  type RestorePlan,
} from './restore-plan.ts';

/** The space that a member's image store keeps free for the database. */
const keptFreeBytes = 512 * 1024 ** 2;

const sum = (numbers: Iterable<number>): number => [...numbers].reduce((a, b) => a + b, 0);
const sizeOf = ({ item }: Pick<PlannedDisk, 'item'>): number => item?.sizeBytes ?? 0;

/**
 * Returns the TrashItems whose space the content needs, and throws if it cannot fit.
 * It counts the sizes in the backup, which are too low where that is compressed.
 * `stagingBytes` is the free space in the data directory of each online member.
 */
export function checkSpace(
  facts: Pick<RestorePlanFacts, 'members' | 'pools'>,
  plan: Pick<RestorePlan, 'images' | 'instances' | 'volumes'> & { readonly isStreamed?: boolean },
  stagingBytes: ReadonlyMap<string, number>,
  trash: { readonly items: readonly TrashItem[]; readonly quotas: readonly StorageQuota[] } = {
    items: [],
    quotas: [],
  },
): readonly TrashItem[] {
  const disks = [...plan.volumes, ...plan.instances].filter(({ trashItem }) => trashItem === undefined);
  const disposable = trash.items.filter(isDisposableItem);
  const drops = new Set<TrashItem>();
  for (const [pool, own] of Map.groupBy(disks, (disk) => disk.pool)) {
    const unused = listFreeBytes(facts, pool);
    const free = new Map(
      [...unused].map(([name, bytes]) => [
        name,
        bytes + sumItemBytes(listEvictableTrashItems(disposable, pool, name)),
      ]),
    );
    const isShared = isSharedDriver(
      facts.pools.find(({ metadata }) => metadata.name === pool)?.spec.driver ?? 'dir',
    );
    for (const [member, there] of Map.groupBy(own, (disk) => disk.member)) {
      const isKnown = facts.members.some(({ metadata }) => metadata.name === member);
      if (member !== undefined && isKnown && !isOnline(facts, member))
        throw new Error(explainUnavailable(facts, member, there.some(isOverwritten)));
      if (member === undefined ? free.size === 0 : !free.has(member))
        throw new Error(
          `pool ${pool} is not available on ${member ?? 'any online member'}; pass --storage or --target`,
        );
      const sizes = there.map(sizeOf);
      // An overwritten disk is kept as a snapshot, and the new content is restored from a second snapshot.
      const neededBytes =
        member === undefined ? Math.max(...sizes) : sum(sizes) + sum(there.filter(isOverwritten).map(sizeOf));
      const hasTrash = listEvictableTrashItems(trash.items, pool, member).length > 0;
      demand(
        `in pool ${pool}`,
        neededBytes,
        free,
        member,
        hasTrash ? '; "muster trash purge" frees more' : '',
      );
      // A member that the scheduler chooses later drops items by itself, once it runs out of space.
      const on = member ?? (isShared || free.size === 1 ? [...free.keys()][0] : undefined);
      const lackBytes = neededBytes - (unused.get(on ?? '') ?? Infinity);
      for (const item of chooseTrashItemsToEvict(
        listEvictableTrashItems(disposable, pool, on),
        lackBytes,
        trash.quotas,
      ))
        drops.add(item);
    }
    const totalBytes = isShared ? Math.max(...free.values()) : sum(free.values());
    demand(`in pool ${pool}`, sum(own.map(sizeOf)), new Map([['', totalBytes]]), undefined);
  }
  for (const [member, there] of Map.groupBy(disks, (disk) => disk.member)) {
    if (plan.isStreamed === true && plan.images.length === 0) break;
    // Disks are staged one at a time.
    const stagedBytes = plan.isStreamed === true ? 0 : Math.max(...there.map(sizeOf));
    const neededBytes = stagedBytes + sum(plan.images.map(sizeOf)) + keptFreeBytes;
    demand('for staging in the data directory', neededBytes, stagingBytes, member);
  }
  return [...drops];
}

function explainUnavailable(
  { members }: Pick<RestorePlanFacts, 'members'>,
  member: string,
  overwrites: boolean,
): string {
  const alternative = overwrites ? 'restore a copy with --as' : 'pass --target';
  return isOnlineOrEvacuated(members, member)
    ? `the evacuation of member ${member} keeps it from taking disks; wait until the member is restored, or ${alternative}`
    : `member ${member} is offline; wait for it, or ${alternative}`;
}

function isOverwritten({ existing }: PlannedDisk): boolean {
  return existing !== undefined;
}

function demand(
  where: string,
  neededBytes: number,
  free: ReadonlyMap<string, number>,
  member: string | undefined,
  advice = '',
): void {
  const freeBytes = member === undefined ? Math.max(0, ...free.values()) : (free.get(member) ?? 0);
  if (neededBytes <= freeBytes) return;
  throw new Error(
    `not enough space ${where}${member === undefined ? '' : ` on ${member}`}: ${humanizeBytes(neededBytes)} needed, ${humanizeBytes(freeBytes)} free${advice}`,
  );
}
