import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { HostError } from '../../exec/host-error.ts';
import { giveTo } from '../content/tree-owners.ts';
import { directoryOf, requireDisk, type Turn } from '../mounted/pool-work.ts';
import { exposeRawDevice } from './raw-device.ts';

/** See `StorageDriver.join`. The file system is not mapped, because its holder has it mounted. */
export async function joinVolume(turn: Turn, volume: string): Promise<string> {
  const { files, fileSystems, ids, pool, signal } = turn;
  const { raw } = requireDisk(turn, volume);
  if (raw === undefined || fileSystems.join === undefined)
    throw new HostError(
      'NotSupported',
      `joining ${volume} in pool ${pool.name}: only a raw disk in a shared pool can be open on two members`,
    );
  const directory = directoryOf(turn, volume);
  // The directory shows that the disk may be mapped, and its owner is the user that QEMU runs as.
  await mkdir(directory, { recursive: true, mode: 0o711 });
  await giveTo(files, await ids.take(volume), directory, signal);
  await exposeRawDevice(directory, await fileSystems.join(pool, raw, signal));
  return join(directory, 'rootfs');
}
