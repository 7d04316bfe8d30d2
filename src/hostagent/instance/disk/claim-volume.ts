import { HostError, isHostError } from '../../exec/host-error.ts';
import type { InstanceDisks } from './instance-disks.ts';

export interface Claim {
  readonly pool: string;
  readonly volume: string;
  /** Asks the API, at the last moment, whether the member that holds the volume may be fenced. */
  readonly mayBreak: () => Promise<boolean>;
}

/** Attaches a volume of a shared pool, if it exists. Returns false while another member holds it and may not be fenced. */
export async function claimVolume(
  disks: Pick<InstanceDisks, 'find' | 'isShared' | 'takeOver'>,
  { pool, volume, mayBreak }: Claim,
  signal: AbortSignal,
): Promise<boolean> {
  if (!(await disks.isShared(pool)))
    throw new HostError('Unavailable', `attaching ${volume}: pool ${pool} is not ready on this member`);
  try {
    await disks.find(pool, volume, signal);
  } catch (error) {
    if (!isHostError(error, 'InUse')) throw error;
    if (!(await mayBreak())) return false;
    await disks.takeOver(pool, volume, signal);
  }
  return true;
}
