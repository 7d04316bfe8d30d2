import { readText } from '../exec/read-text.ts';
import type { NetworkRef } from './driver.ts';

const prefix = '# of network ';

/**
 * Returns a comment that marks a NIC's files with their network. A NIC keeps its ID and file names when it changes networks.
 */
export function networkOwnerCommentOf({ name }: Pick<NetworkRef, 'name'>): string {
  return prefix + name;
}

/** Whether the file is marked for another network, in which case this network must not touch it. */
export async function isOwnedByOtherNetwork(file: string, network: NetworkRef): Promise<boolean> {
  const text = await readText(file);
  return text.includes(prefix) && !text.includes(`${networkOwnerCommentOf(network)}\n`);
}
