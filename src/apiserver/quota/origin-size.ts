import type { Instance } from '../../api/generated/instance.ts';
import { snapshots, storageVolumes } from '../../api/generated/resources.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { viewStore } from '../admission/store-view.ts';
import type { CountedWrite } from './evaluate-write.ts';
import { instancePrefix, volumePrefix } from './prefixes.ts';
import { sizeOf, type UsageIndex } from './usage-index.ts';

/** Returns the size of the disk whose data a new instance or volume gets by a rename or from a snapshot; otherwise 0. */
export function findSourceDiskSize(
  { kind, object, place: { namespace }, stored }: CountedWrite,
  store: StoreReader,
  usage: UsageIndex,
): number {
  if (stored !== undefined || ![instancePrefix, volumePrefix].includes(kind.prefix)) return 0;
  const { get } = viewStore(store);
  const { from, renamedFrom } = (object as unknown as Instance).spec; // validated before admission; a volume has the same `from`
  if (renamedFrom !== undefined) return usage.computeOf(namespace).storageOf(renamedFrom);
  if (from?.kind !== 'Snapshot') return 0;
  const of = get(snapshots, { namespace, name: from.name })?.spec.of;
  if (of === undefined) return 0;
  return of.kind === 'Instance'
    ? usage.computeOf(namespace).storageOf(of.name)
    : sizeOf(get(storageVolumes, { namespace, name: of.name }) ?? {});
}
