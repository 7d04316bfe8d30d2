import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { readFileArgument } from '../shared/read-file-argument.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { LxdAddress } from './lxd-api.ts';

export interface SourceFlags {
  readonly from?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly serverCert?: string;
}

/** The local LXD or Incus daemon, and where it keeps its pools. */
export interface LocalDaemon {
  readonly pid: number;
  /** The daemon's data directory, as a path in the daemon's own mount namespace. */
  readonly directory: string;
}

const incusDirectory = '/var/lib/incus';
const usualDirectories = ['/var/snap/lxd/common/lxd', '/var/lib/lxd', incusDirectory];
// Incus' client prefers a socket in this directory to the one in /var/lib/incus, although the data stays there.
const incusRunDirectory = '/run/incus';
const socketName = 'unix.socket';

export async function findAddress({ from, cert, key, serverCert }: SourceFlags): Promise<LxdAddress> {
  if (from === undefined) return { socket: findSocket() };
  if (!from.includes('://'))
    return { socket: existsSync(join(from, socketName)) ? join(from, socketName) : from };
  const url = URL.parse(from);
  if (url?.protocol !== 'https:')
    throw new UsageError(`--from takes a socket, or an address such as https://host:8443`);
  if (cert === undefined || key === undefined || serverCert === undefined) {
    throw new UsageError(
      'an address needs --cert, --key and --server-cert; lxc and incus keep them as client.crt, client.key and servercerts/NAME.crt',
    );
  }
  return {
    url,
    cert: await readFileArgument(cert),
    key: await readFileArgument(key),
    serverCert: await readFileArgument(serverCert),
  };
}

function findSocket(): string {
  // Honors the same environment variables as the `lxc` and `incus` clients.
  const named = [process.env['LXD_DIR'], process.env['INCUS_DIR']].filter((one): one is string =>
    Boolean(one),
  );
  const directories = named.length > 0 ? named : [...usualDirectories, incusRunDirectory];
  const hasSocket = (directory: string): boolean => existsSync(join(directory, socketName));
  const isSuperseded = (directory: string): boolean =>
    named.length === 0 && directory === incusDirectory && hasSocket(incusRunDirectory);
  const found = directories
    .filter((directory) => hasSocket(directory) && !isSuperseded(directory))
    .map((directory) => join(directory, socketName));
  const [only, other] = found;
  if (only !== undefined && other === undefined) return only;
  throw new UsageError(
    only === undefined
      ? `no LXD or Incus socket found in ${directories.join(', ')}; pass a socket or an address with --from`
      : `several servers were found, so choose one with --from: ${found.join(' or ')}`,
  );
}

/**
 * Finds the daemon's process. `ownPid` is the PID that it reports. The socket cannot identify it: systemd may have created
 * it.
 */
export async function findLocalDaemon(socket: string, ownPid: number): Promise<LocalDaemon> {
  const { dev, ino } = await stat(socket);
  for (const pid of [`${ownPid}`, ...(await readdir('/proc')).filter((name) => /^\d+$/.test(name))]) {
    const read = (file: string): Promise<string> => readFile(`/proc/${pid}/${file}`, 'utf8').catch(() => '');
    const status = await read('status');
    // Trust only root's processes, because any user can start a process with the daemon's name.
    if (!/^Uid:\t0\t/m.test(status) || !new RegExp(`^NSpid:.*\\t${ownPid}$`, 'm').test(status)) continue;
    const [, named] = /(?:^|\0)(?:LXD|INCUS)_DIR=([^\0]+)/.exec(await read('environ')) ?? [];
    for (const directory of [...(named === undefined ? usualDirectories : [named]), incusRunDirectory]) {
      const seen = await stat(`/proc/${pid}/root${directory}/${socketName}`).catch(() => undefined);
      if (seen?.dev !== dev || seen.ino !== ino) continue;
      return {
        pid: Number(pid),
        directory: directory === incusRunDirectory ? (named ?? incusDirectory) : directory,
      };
    }
  }
  throw new UsageError(`cannot find the process that serves ${socket}; run this as root, on its host`);
}
