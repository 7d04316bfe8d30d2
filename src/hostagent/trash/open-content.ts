import { machine } from 'node:os';
import { join } from 'node:path';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { idCountProperty } from '../../api/storage/snapshot-content.ts';
import { readTrashDiskName } from '../../api/storage/trash.ts';
import { HostError } from '../exec/host-error.ts';
import type { Host } from '../host/host.ts';
import { buildMetadataTarball } from '../image/build-metadata-tarball.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { createRecordStore } from '../shared/record-store.ts';
import { locatePool } from '../storage/locate-pool.ts';
import type { PoolRecord } from '../storage/pool-agent.ts';
import { readOffer } from '../storage/transfer/volume-transfer.ts';

/**
 * The temporary snapshot through which the disk is read, because drivers pack only snapshots. The name has no hash, so
 * it cannot collide with that of a Snapshot object.
 */
const contentSnapshot = 'content';

/** Opens the disk of an item as an image: its metadata, then its files. The bytes are the same each time. */
export async function openTrashContent(
  { places, storage }: Pick<Host, 'places' | 'storage'>,
  item: TrashItem,
  signal: AbortSignal,
): Promise<{ readonly metadataBytes: number; readonly content: AsyncIterable<Buffer> }> {
  const { pool: name, erasedAt, of } = item.spec;
  const volume = readTrashDiskName(item);
  const record = await createRecordStore<PoolRecord>(join(places.records, 'pools')).get(name);
  const { driver, pool } = (record && locatePool(storage, name, record)) ?? {};
  if (pool === undefined || driver?.pack === undefined)
    throw new HostError('NotFound', `packing ${item.metadata.name}: pool ${name} is not on this member`);
  const snapshot = { volume, snapshot: contentSnapshot };
  const { idCount } = await readOffer(
    (call, until, input) => driver.send(pool, { volume, call, input }, until),
    signal,
  );
  const properties = {
    description: `${of.name} from the trash`,
    ...(idCount !== undefined && { [idCountProperty]: `${idCount}` }),
  };
  const metadata = buildMetadataTarball({
    architecture: machine(),
    createdAtMs: Date.parse(erasedAt),
    properties,
  });
  const { pack } = driver;
  // The response begins before the snapshot and the listing of its files, whose duration grows with the disk.
  const read = async function* (): AsyncGenerator<Buffer> {
    yield metadata;
    await driver.apply(pool, { action: 'createSnapshot', ...snapshot }, signal);
    yield* (await pack(pool, snapshot, signal, 'stable')) as AsyncIterable<Buffer>;
  };
  return { metadataBytes: metadata.length, content: read() };
}

/** Starts the next job that gives an item's disk to an object. The snapshot of an earlier copy must not go with it. */
export async function renameFromTrash(
  disks: Pick<InstanceDisks, 'changeSnapshot' | 'listSnapshots'>,
  { pool, volume, to }: Readonly<Record<'pool' | 'to' | 'volume', string>>,
  wake: () => void,
  signal: AbortSignal,
): Promise<void> {
  const isPacked = (await disks.listSnapshots(pool, volume, signal)).includes(contentSnapshot);
  const step = isPacked
    ? ({ action: 'deleteSnapshot', volume, snapshot: contentSnapshot } as const)
    : ({ action: 'renameVolume', volume, to } as const);
  disks.changeSnapshot(pool, step, { doing: 'restoring it from the trash', wake });
}
