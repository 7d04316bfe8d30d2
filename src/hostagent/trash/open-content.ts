import { machine } from 'node:os';
import { join } from 'node:path';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { idCountProperty } from '../../api/storage/snapshot-content.ts';
import { readTrashDisk } from '../../api/storage/trash.ts';
import { HostError } from '../exec/host-error.ts';
import type { Host } from '../host.ts';
import { describeMetadata } from '../image/describe-metadata.ts';
import { createRecordStore } from '../record-store.ts';
import { locatePool } from '../storage/locate-pool.ts';
import type { PoolRecord } from '../storage/pool-agent.ts';
import { readOffer } from '../transfer/volume-transfer.ts';

/**
 * The temporary snapshot through which the disk is read, because drivers pack only snapshots. The name has no hash, so
 * it cannot collide with that of a Snapshot object.
 */
export const contentSnapshot = 'content';

/** Opens the disk of an item as an image: its metadata, then its files. The bytes are the same each time. */
export async function openTrashContent(
  { places, storage }: Pick<Host, 'places' | 'storage'>,
  item: TrashItem,
  signal: AbortSignal,
): Promise<{ readonly metadataBytes: number; readonly content: AsyncIterable<Buffer> }> {
  const [{ pool: name, erasedAt, of }, volume] = [item.spec, readTrashDisk(item)];
  const record = await createRecordStore<PoolRecord>(join(places.records, 'pools')).get(name);
  const { driver, pool } = (record && locatePool(storage, name, record)) ?? {};
  if (pool === undefined || driver?.pack === undefined)
    throw new HostError('NotFound', `packing ${item.metadata.name}: pool ${name} is not on this member`);
  const snapshot = { volume, snapshot: contentSnapshot };
  await driver.apply(pool, { action: 'createSnapshot', ...snapshot }, signal);
  const { idCount } = await readOffer(
    (call, until, input) => driver.send(pool, { volume, call, input }, until),
    signal,
  );
  const properties = {
    description: `${of.name} from the trash`,
    ...(idCount !== undefined && { [idCountProperty]: `${idCount}` }),
  };
  const metadata = describeMetadata({
    architecture: machine(),
    createdAtMs: Date.parse(erasedAt),
    properties,
  });
  const content = await driver.pack(pool, snapshot, signal, 'stable');
  content.unshift(metadata);
  return { metadataBytes: metadata.length, content };
}
