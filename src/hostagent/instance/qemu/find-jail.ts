import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Jail } from '../../exec/jail.ts';
import { idMapFromOwner, type IdMap } from '../../exec/id-map.ts';
import type { RuntimeSpec } from '../driver.ts';
import type { MachineTools } from './machine-tools.ts';

/**
 * Returns the local directory that replaces a shared volume while the source of a live move still has that volume mounted:
 * see `migration/stand-in.ts`.
 */
export function stagingJailDirectoryOf({ home }: Pick<MachineTools, 'home'>): string {
  return join(home, 'stand-in');
}

/** Returns the directory in which the VM keeps its UEFI variables, its TPM state and its saved memory. */
export async function findJailDirectory(
  tools: MachineTools,
  { rootfs }: RuntimeSpec,
  signal: AbortSignal,
): Promise<Jail> {
  if (!existsSync(stagingJailDirectoryOf(tools))) return findVolumeJail(tools, rootfs, signal);
  const ids = await readVolumeOwnerIds(tools, rootfs, signal);
  return { directory: stagingJailDirectoryOf(tools), ids, storedAs: ids.base };
}

export async function findVolumeJail(
  tools: MachineTools,
  rootfs: string,
  signal: AbortSignal,
): Promise<Jail> {
  const [owner = 0, root = 0] = await readOwners(tools, [dirname(rootfs), rootfs], signal);
  const ids = idMapFromOwner(tools.host.idMap, owner);
  return { directory: rootfs, ids, storedAs: root < ids.base ? 0 : ids.base };
}

/** The owner of the volume's directory is a user that no other instance has. */
export async function readVolumeOwnerIds(
  tools: MachineTools,
  rootfs: string,
  signal: AbortSignal,
): Promise<IdMap> {
  const [owner = 0] = await readOwners(tools, [dirname(rootfs)], signal);
  return idMapFromOwner(tools.host.idMap, owner);
}

async function readOwners(
  { commands }: MachineTools,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<readonly number[]> {
  const owners = await commands.run({ program: 'stat', args: ['--format=%u', '--', ...paths] }, signal);
  return owners.split('\n').map(Number);
}
