import { HostError } from '../../exec/host-error.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import type { PoolCallContext } from '../mounted/pool-call-context.ts';

/** Throws if the disk is in use. Checks the device, because a container's mount is visible only in its own mount namespace. */
export async function requireIdle(
  { files, pool, signal }: Pick<PoolCallContext, 'files' | 'pool' | 'signal'>,
  name: string,
  device: string,
): Promise<void> {
  if ((await files.run(diskProgram, ['idle', device], signal)) !== '')
    throw new HostError('Busy', `releasing ${name} in pool ${pool.name}: it is still mounted somewhere`);
}
