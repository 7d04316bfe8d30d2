import { join } from 'node:path';
import { HostError } from '../exec/host-error.ts';
import type { Host } from './host.ts';
import type { InstanceRecord } from '../storage/instance-records.ts';
import { createRecordStore } from '../shared/record-store.ts';
import type { VolumeRecord } from '../storage/volume-record.ts';
import { locatePool, type LocatedPool } from '../storage/locate-pool.ts';
import type { PoolRecord } from '../storage/pool-agent.ts';

/** Finds the pool of a local root disk or custom volume from the records, for code that runs outside the agent. */
export async function findVolumePool(
  { places, storage }: Pick<Host, 'places' | 'storage'>,
  volume: string,
): Promise<LocatedPool> {
  const made =
    (await createRecordStore<InstanceRecord>(join(places.records, 'instances')).get(volume))?.disk ??
    (await createRecordStore<VolumeRecord>(join(places.records, 'volumes')).get(volume));
  const record = made && (await createRecordStore<PoolRecord>(join(places.records, 'pools')).get(made.pool));
  if (made?.isMade !== true || record === undefined)
    throw new HostError('NotFound', `looking for ${volume}: this member does not have it`);
  return locatePool(storage, made.pool, record);
}
