import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';

/** Loopback addresses as /proc/net shows them on a little-endian host. An IPv6 socket can carry IPv4 too. */
const spellings: ReadonlyMap<string, readonly string[]> = new Map([
  ['127.0.0.1', ['0100007F', '0000000000000000FFFF00000100007F']],
  ['::1', ['00000000000000000000000001000000']],
]);
const established = '01'; // a closed socket is listed as root's
const attemptCount = 3; // the tables are read in pieces, and can skip lines when other connections close meanwhile

/** Returns the local Linux user who owns the other end of a loopback connection, or undefined if that is unknown. */
export async function findPeerUser(socket: Socket): Promise<number | undefined> {
  const spell = (address = '', port = 0): readonly string[] =>
    (spellings.get(address) ?? []).map((one) => `${one}:${port.toString(16).toUpperCase().padStart(4, '0')}`);
  const theirs = spell(socket.remoteAddress, socket.remotePort);
  const ours = spell(socket.localAddress, socket.localPort);
  for (let attempt = 0; attempt < attemptCount; attempt += 1) {
    // A host without IPv6 has no tcp6 table.
    const tables = ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => ''));
    const row = (await Promise.all(tables))
      .flatMap((table) => table.split('\n'))
      .map((line) => line.trim().split(/\s+/))
      .find(
        ([, from = '', to = '', state]) =>
          theirs.includes(from) && ours.includes(to) && state === established,
      );
    if (row !== undefined) return Number(row[7]);
  }
  return undefined;
}
