import { HostError } from '../../exec/host-error.ts';
import { growFile, lieOn } from '../pool-ground.ts';
import { change, report, type Group } from './lvm-commands.ts';

// The estimate of lvmthin(7), and a cap below LVM's maximum.
const metadataBytesPerChunk = 64;
const maxMetadataBytes = 15 * 1024 ** 3;

/** Each step checks the current state, so an interrupted attempt is resumed. Disks that an operator added are left alone. */
export async function growGroup(group: Group, sizeBytes: number): Promise<void> {
  const { files, isOwn, name, pool, signal, thinPool } = group;
  if (!isOwn || lieOn(pool.source) !== 'file') return;
  await growFile(files, pool, sizeBytes, signal);
  const { device } = await readOwnDisk(group);
  await change(group, 'pvresize', device);
  if (thinPool === undefined) return;
  await growMetadata(group, thinPool);
  if ((await readOwnDisk(group)).freeBytes > 0)
    await change(group, 'lvextend', `${name}/${thinPool}`, device);
}

/** Grows the thin pool's metadata. This must precede growing the data, which takes all remaining space. */
async function growMetadata(group: Group, thinPool: string): Promise<void> {
  const { device, freeBytes } = await readOwnDisk(group);
  const [thin] = await report(group, 'lvs', 'lv_size,lv_metadata_size,chunk_size,vg_extent_size', thinPool);
  const read = (field: string): number => Number(thin?.[field]);
  const chunks = (read('lv_size') + freeBytes) / read('chunk_size');
  const lacking = Math.min(chunks * metadataBytesPerChunk, maxMetadataBytes) - read('lv_metadata_size');
  const moreBytes = Math.ceil(lacking / read('vg_extent_size')) * read('vg_extent_size');
  // Twice the space is needed, because LVM keeps a spare metadata volume of the same size.
  if (moreBytes > 0 && 2 * moreBytes <= freeBytes)
    await change(group, 'lvextend', `--poolmetadatasize=+${moreBytes}b`, `${group.name}/${thinPool}`, device);
}

async function readOwnDisk(group: Group): Promise<{ readonly device: string; readonly freeBytes: number }> {
  const rows = await report(group, 'pvs', 'pv_name,pv_uuid,pv_free');
  const { pv_name: device, pv_free: free } = rows.find((row) => row['pv_uuid'] === group.uuid) ?? {};
  if (device !== undefined) return { device, freeBytes: Number(free) };
  throw new HostError(
    'NotFound',
    `growing pool ${group.pool.name}: ${group.pool.source} is not in volume group ${group.name}`,
  );
}
