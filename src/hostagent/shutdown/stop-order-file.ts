import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isJsonObject } from '../../base/json-object.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { defaultStopOrder, type StopOrder } from '../agents/instance/stop-instances.ts';

/** The boot priority and grace period of each instance, keyed by its name on this host. */
export type StopOrders = ReadonlyMap<string, StopOrder>;

const fileName = 'stop-orders.json';

/** Returns undefined if the file is missing or damaged. An instance that is not in it has the default order. */
export async function readStopOrders(recordsDirectory: string): Promise<StopOrders | undefined> {
  try {
    const stored: unknown = JSON.parse(await readFile(join(recordsDirectory, fileName), 'utf8'));
    if (!isJsonObject(stored)) return undefined;
    const orders = new Map<string, StopOrder>();
    for (const [name, order] of Object.entries(stored)) {
      if (!isJsonObject(order)) return undefined;
      const { priority, graceMs } = order;
      if (typeof priority !== 'number' || typeof graceMs !== 'number') return undefined;
      orders.set(name, { priority, graceMs });
    }
    return orders;
  } catch {
    return undefined;
  }
}

/** Writes only the non-default stop orders, so that launching or deleting an ordinary instance writes nothing. */
export async function writeStopOrders(recordsDirectory: string, orders: StopOrders): Promise<void> {
  const special = new Map([...orders].filter(([, order]) => !isDeepStrictEqual(order, defaultStopOrder)));
  if (isDeepStrictEqual(special, await readStopOrders(recordsDirectory))) return;
  await replaceFile(join(recordsDirectory, fileName), JSON.stringify(Object.fromEntries(special)));
}
