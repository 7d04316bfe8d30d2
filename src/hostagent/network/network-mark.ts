import { readText } from '../exec/read-text.ts';
import type { NetworkRef } from './driver.ts';

const prefix = '# of network ';

/** A comment for the files of a NIC: it keeps its id, and so their names, when it is put on another network. */
export function markOf({ name }: Pick<NetworkRef, 'name'>): string {
  return prefix + name;
}

/** The former network then has to leave it alone. */
export async function isAnothers(file: string, network: NetworkRef): Promise<boolean> {
  const text = await readText(file);
  return text.includes(prefix) && !text.includes(`${markOf(network)}\n`);
}
