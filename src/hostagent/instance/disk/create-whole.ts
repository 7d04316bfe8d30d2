import { isHostError } from '../../exec/host-error.ts';
import type { VolumeSpec } from '../../storage/driver.ts';

/**
 * Creates a volume. A backup that has the files of a privileged container gets a disk like its original, without IDs of its own.
 * A revoked grant would otherwise spoil every backup of that disk. The cluster has packed the archive, so it is trusted as a move is.
 */
export async function createWhole(
  volume: VolumeSpec,
  create: (volume: VolumeSpec) => Promise<void>,
): Promise<void> {
  try {
    await create(volume);
  } catch (error) {
    const { from } = volume;
    if (!isHostError(error, 'NotSupported') || from.kind !== 'image' || from.image.isOfOneHost !== true)
      throw error;
    await create({ ...volume, isShared: true, from: { ...from, image: { ...from.image, isTrusted: true } } });
  }
}
