import { readOnce } from '../../base/read-once.ts';
import { chooseIdRange, chooseLargeIdRange, minIdCount, idMapFromOwner, type IdMap } from '../exec/id-map.ts';
import type { RecordStore } from '../shared/record-store.ts';

export interface IdRangeRecord {
  readonly base: number;
  /** The number of IDs. Absent for the usual 65,536. */
  readonly count?: number;
}

/**
 * Allocates a unique range of user IDs to each volume. The owner of a volume's directory shows which range it has. The taken
 * ranges are also recorded here, so that an allocation need not read pools, which may hang.
 */
export interface IdRangeAllocator {
  take(volume: string, count?: number): Promise<IdMap>;
  release(volume: string): Promise<void>;
  /** Suspends `release` until the result is disposed, so that removing one of two copies of a volume keeps its IDs. */
  hold(volume: string): Disposable;
  /** Records the same IDs under another name, for a volume that is about to be renamed. */
  share(volume: string, other: string): Promise<void>;
}

export function createIdRangeAllocator(all: IdMap, records: RecordStore<IdRangeRecord>): IdRangeAllocator {
  const open = readOnce(() => read(all, records));
  const held = new Set<string>();
  return {
    hold(volume) {
      held.add(volume);
      return { [Symbol.dispose]: () => held.delete(volume) };
    },
    async take(volume, count = minIdCount) {
      const taken = await open();
      // No `await` between choosing and recording the IDs, because two volumes may be created at the same time.
      const known = taken.get(volume);
      const isEnough = known !== undefined && (known.count ?? minIdCount) >= count;
      const ids = isEnough ? idMapFromOwner(all, known.base, known.count) : choose(all, volume, count, taken);
      const record = ids === all || ids.count === minIdCount ? { base: ids.base } : ids;
      taken.set(volume, record);
      await records.put(volume, record);
      return ids;
    },
    async share(volume, other) {
      const taken = await open();
      const record = taken.get(volume);
      if (record === undefined) return;
      taken.set(other, record);
      await records.put(other, record);
    },
    async release(volume) {
      if (held.has(volume)) return;
      (await open()).delete(volume);
      await records.remove(volume);
    },
  };
}

function choose(all: IdMap, volume: string, count: number, taken: ReadonlyMap<string, IdRangeRecord>): IdMap {
  const parts = new Set<number>();
  for (const { base, count: had = minIdCount } of taken.values())
    for (let part = base; part < base + had; part += minIdCount) parts.add(part);
  return count > minIdCount ? chooseLargeIdRange(all, count, parts) : chooseIdRange(all, volume, parts);
}

async function read(all: IdMap, records: RecordStore<IdRangeRecord>): Promise<Map<string, IdRangeRecord>> {
  const names = await records.list();
  const known = await Promise.all(
    names.map(async (name) => {
      // An unreadable record must not block other volumes. Assume the range that its volume would have been offered first.
      const record = await records.get(name).catch(() => undefined);
      return [name, record ?? { base: chooseIdRange(all, name, new Set()).base }] as const;
    }),
  );
  return new Map(known);
}
