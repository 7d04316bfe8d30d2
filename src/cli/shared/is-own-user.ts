// Every local user can reach a port on the loopback interface.
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { isIPv6, type Socket } from 'node:net';
import { promisify } from 'node:util';
import { systemCodeOf } from '../../base/system-code-of.ts';

/** Loopback addresses as /proc/net shows them on a little-endian host. An IPv6 socket can carry IPv4 too. */
const spellings: ReadonlyMap<string, readonly string[]> = new Map([
  ['127.0.0.1', ['0100007F', '0000000000000000FFFF00000100007F']],
  ['::1', ['00000000000000000000000001000000']],
]);
const established = '01'; // a closed socket is listed as root's
const attemptCount = 3; // the tables are read in pieces, and can skip lines when other connections close meanwhile
const lsofMs = 10_000;

/** Whether the other end of a loopback connection belongs to the user who runs this command, or to root. False if unknown. */
export async function isOwnUser(
  socket: Socket,
  platform: NodeJS.Platform = process.platform,
): Promise<boolean> {
  const user = await (platform === 'linux' ? findUserInProc(socket) : findUserWithLsof(socket));
  return user !== undefined && [0, process.getuid?.(), Number(process.env['SUDO_UID'] ?? 0)].includes(user);
}

async function findUserInProc(socket: Socket): Promise<number | undefined> {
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

/** Except for root, lsof lists only the caller's own processes, which is enough here. */
async function findUserWithLsof(socket: Socket): Promise<number | undefined> {
  const spell = (address = '', port = 0): string => `${isIPv6(address) ? `[${address}]` : address}:${port}`;
  const wanted = `n${spell(socket.remoteAddress, socket.remotePort)}->${spell(socket.localAddress, socket.localPort)}`;
  const args = ['-nPw', `-iTCP:${socket.remotePort ?? 0}`, '-Fun'];
  const { stdout } = await promisify(execFile)('lsof', args, { timeout: lsofMs }).catch((error: unknown) => {
    if (systemCodeOf(error) === 'ENOENT')
      console.error('Cannot find out which user has connected, because lsof is missing; install it.');
    return { stdout: '' };
  });
  // The lines of a process begin with its user, which is followed by its connections.
  let user: number | undefined;
  for (const line of stdout.split('\n')) {
    if (line.startsWith('u')) user = Number(line.slice(1));
    if (line === wanted) return user;
  }
  return undefined;
}
