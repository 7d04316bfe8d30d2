import { resourceQuotas } from '../../api/builtin.ts';
import { trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import {
  type StorageQuota,
  chooseTrashItemsToEvict,
  isDisposableItem,
  isTrashItemEvictable,
  listTrashItemsOverLimit,
  sumItemBytes,
} from '../../api/storage/trash-drops.ts';
import { readTrashDiskName } from '../../api/storage/trash.ts';
import { KeyedMutex } from '../../base/keyed-mutex.ts';
import { dropTrashItem } from '../../workflows/drop-trash-item.ts';
import { type AgentTools, uidOf } from '../shared/agent-tools.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { HostError } from '../exec/host-error.ts';
import type { PoolUsage } from '../storage/driver.ts';
import { type SpaceNeed, computeTrashBytesToFree, availableBytesOfPool } from '../storage/shortage.ts';

export interface TrashSpaceDeps extends Pick<AgentTools, 'clock' | 'clusterApi' | 'events'> {
  readonly disks: Pick<InstanceDisks, 'isBusy' | 'measure' | 'measureVolume' | 'releaseSpace'>;
  /** The items in this pool that this member manages. */
  readonly listItems: (pool: string) => readonly TrashItem[];
}

interface Demand {
  readonly cause: string;
  /** Returns how many bytes are missing. */
  readonly findLack: (usage: PoolUsage, trashBytes: number) => number;
  readonly mayDrop: (item: TrashItem) => boolean;
}

const pollMs = 200;
/** How long a drop waits for an erasure that is not running, as when it keeps failing. */
const idleErasureMs = 60_000;

/** Drops items for space. Each drop follows a measurement that already includes the one before. */
export class TrashSpaceReclaimer {
  readonly #deps: TrashSpaceDeps;
  readonly #turns = new KeyedMutex();

  constructor(deps: TrashSpaceDeps) {
    this.#deps = deps;
  }

  /** Returns the item with its size, which is measured once. */
  async measure(item: TrashItem, signal: AbortSignal): Promise<TrashItem> {
    if (item.status?.usedBytes !== undefined) return item;
    const { clusterApi, disks } = this.#deps;
    const usedBytes = await disks.measureVolume(item.spec.pool, readTrashDiskName(item), signal);
    return clusterApi.mergePatch(
      trashItems,
      item.metadata,
      { status: { usedBytes } },
      { subresource: 'status' },
      signal,
    );
  }

  /** Keeps a tenth of the pool available to running instances, and the items of each namespace within their limit as objects. */
  async relieve(
    pool: string,
    { isShort, isInUse }: { readonly isShort: boolean; readonly isInUse: boolean },
    signal: AbortSignal,
  ): Promise<void> {
    const deps = this.#deps;
    for (const item of listTrashItemsOverLimit(deps.listItems(pool).filter(isTrashItemEvictable)))
      await dropTrashItem(deps, item, `pool ${pool} has too many items of this namespace`, signal);
    if (!isShort) return;
    const mayDrop = (item: TrashItem): boolean => isInUse || isDisposableItem(item);
    const demand = { cause: 'is short of space', findLack: computeTrashBytesToFree, mayDrop };
    while (await this.#dropOne(pool, demand, signal)) signal.throwIfAborted();
  }

  /** Frees space for a disk that did not fit. Returns false if the trash cannot help. */
  async reclaim(pool: string, need: SpaceNeed, signal: AbortSignal): Promise<boolean> {
    const { disks, listItems } = this.#deps;
    const findLack = (usage: PoolUsage, trashBytes: number): number => {
      if (need === 'unknown') return 1;
      const lackBytes = need - availableBytesOfPool(usage);
      return lackBytes > trashBytes ? 0 : lackBytes;
    };
    if (
      !(await this.#dropOne(
        pool,
        { cause: 'needs the space for a new disk', findLack, mayDrop: isDisposableItem },
        signal,
      ))
    ) {
      if (!listItems(pool).some(isTrashItemEvictable)) return false;
      throw new HostError(
        'NoSpace',
        `pool ${pool} has no space for the disk; "muster trash purge" frees what its trash holds`,
      );
    }
    await this.#waitForErasures(pool, signal);
    await disks.releaseSpace(pool, signal);
    return true;
  }

  #dropOne(pool: string, { cause, findLack, mayDrop }: Demand, signal: AbortSignal): Promise<boolean> {
    const { clock, clusterApi, disks, listItems } = this.#deps;
    return this.#turns.take(pool, signal, async () => {
      if (
        !listItems(pool).filter(mayDrop).some(isTrashItemEvictable) ||
        findLack(await disks.measure(pool, signal), Infinity) <= 0
      )
        return false;
      await this.#waitForErasures(pool, signal);
      await disks.releaseSpace(pool, signal);
      const measured: TrashItem[] = [];
      // An item that cannot be measured must not keep the pool full.
      for (const item of listItems(pool).filter(isTrashItemEvictable))
        measured.push(await this.measure(item, signal).catch(() => item));
      const items = measured.filter((one) => isTrashItemEvictable(one) && mayDrop(one));
      const quotas = await clusterApi.list<StorageQuota>(resourceQuotas, {}, signal);
      const [item] = chooseTrashItemsToEvict(
        items,
        findLack(await disks.measure(pool, signal), sumItemBytes(items)),
        quotas.items,
      );
      if (item === undefined) return false;
      await dropTrashItem(this.#deps, item, `pool ${pool} ${cause}`, signal);
      while (listItems(pool).some((one) => uidOf(one) === uidOf(item) && isTrashItemEvictable(one)))
        await clock.sleep(pollMs, signal);
      return true;
    });
  }

  async #waitForErasures(pool: string, signal: AbortSignal): Promise<void> {
    const { clock, disks, listItems } = this.#deps;
    const isBeingErased = (item: TrashItem): boolean => {
      const { deletionTimestamp } = item.metadata;
      if (deletionTimestamp === undefined) return false;
      return (
        disks.isBusy(readTrashDiskName(item)) ||
        Math.abs(clock.now() - Date.parse(deletionTimestamp)) < idleErasureMs
      );
    };
    while (listItems(pool).some(isBeingErased)) await clock.sleep(pollMs, signal);
  }
}
