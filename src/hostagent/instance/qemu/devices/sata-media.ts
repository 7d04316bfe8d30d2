import { asObject } from '../../../../base/json-object.ts';
import type { Monitor } from '../monitor.ts';

/** Returns the SATA drive that has this block node as its CD. */
export async function findSataDrive(
  monitor: Monitor,
  node: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const drives = await monitor.list('query-block', {}, signal);
  const { qdev } = drives.find(({ inserted }) => asObject(inserted)['node-name'] === node) ?? {};
  return typeof qdev === 'string' && /^cd\d$/.test(qdev) ? qdev : undefined;
}

export async function insertCd(
  monitor: Monitor,
  { node, port, bootIndex }: { readonly node: string; readonly port: number; readonly bootIndex: number },
  signal: AbortSignal,
): Promise<void> {
  const id = `cd${port}`;
  await ejectCd(monitor, id, signal);
  await setBootIndex(monitor, id, bootIndex, signal);
  await monitor.ask('blockdev-insert-medium', { id, 'node-name': node }, signal);
  await monitor.ask('blockdev-close-tray', { id }, signal);
}

/** Ejects the CD even if the guest has locked the tray. */
export async function ejectCd(monitor: Monitor, id: string, signal: AbortSignal): Promise<void> {
  await setBootIndex(monitor, id, -1, signal);
  await monitor.ask('eject', { id, force: true }, signal);
}

async function setBootIndex(monitor: Monitor, id: string, value: number, signal: AbortSignal): Promise<void> {
  await monitor.ask('qom-set', { path: `/machine/peripheral/${id}`, property: 'bootindex', value }, signal);
}
