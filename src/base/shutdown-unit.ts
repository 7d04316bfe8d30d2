import { resolve } from 'node:path';
import { isAccessible } from './is-accessible.ts';

/** The package's unit that stops the instances when the host shuts down. */
export const shutdownUnit = 'muster-shutdown.service';

const packagedDataDir = '/var/lib/muster';
/** The unit's `RuntimeDirectory`. Reading it needs no answer from systemd, which is at its busiest during a shutdown. */
const runtimeDirectory = '/run/muster-shutdown';

/** `absent`: the package's units do not manage this data directory, as in a checkout or on a host without systemd. */
export type ShutdownUnitState = 'absent' | 'active' | 'inactive';

export async function readShutdownUnitState(dataDir: string): Promise<ShutdownUnitState> {
  if (resolve(dataDir) !== packagedDataDir) return 'absent';
  if (await isAccessible(runtimeDirectory)) return 'active';
  const isInstalled = await isAccessible(`/usr/lib/systemd/system/${shutdownUnit}`);
  return isInstalled && (await isAccessible('/run/systemd/system')) ? 'inactive' : 'absent';
}
