import { ensureBase, ensureLayer, type Stack } from '../../../scripts/lab/debian-layers.ts';
import { cloudPrograms, memberPrograms } from '../../../scripts/package/relations.ts';

/** Hosts reach no mirror: what a package depends on has to be there before it. */
export type Furnishing = 'nothing' | 'for muster' | 'for muster-cloud';

const system = ['systemd', 'systemd-sysv', 'dbus', 'iproute2', 'iputils-ping', 'procps'];

export async function ensureHostLayers(
  suite: string,
  furnishing: Furnishing,
  packages: readonly string[] = [],
): Promise<Stack> {
  const dqlite = 'libdqlite0';
  const layers = [
    system,
    furnishing === 'nothing' ? [] : [...memberPrograms, dqlite],
    furnishing === 'for muster-cloud' ? cloudPrograms : [],
    packages,
  ];
  let stack = await ensureBase(suite);
  for (const layer of layers) stack = await ensureLayer(stack, layer);
  return stack;
}
