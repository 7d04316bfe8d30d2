import { appendFile, mkdir, readdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import { isAccessible } from '../../../base/is-accessible.ts';
import { oneAtATime } from '../../../base/keyed-mutex.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { listDirectory } from '../../exec/list-directory.ts';
import { identifyProcess } from '../../exec/process-identity.ts';
import { readText } from '../../exec/read-text.ts';
import { findService, stopService, type Service } from '../../exec/service.ts';
import type { RenderedText } from '../driver.ts';
import { addressesOf, type Leases, type NicAddresses } from './address-allocator.ts';
import {
  buildDomainLines,
  buildHostLine,
  buildNameLines,
  domainsDirectory,
  hostsDirectory,
  leasesFile,
  namesDirectory,
  parseHostLine,
  parseLeases,
  pidFile,
} from './dnsmasq-config.ts';

/**
 * One dnsmasq per network. It outlives musterd, and is found by its PID file. It notices new files and removed names,
 * but keeps the reservations of deleted files, so it is restarted if one of those conflicts. It is never reloaded,
 * because 2.90 crashes on a reload after serving a tagged host.
 */
export interface DnsmasqProcess {
  /** Returns the digest of its running configuration, or undefined if it is not running. */
  observe(): Promise<string | undefined>;
  start(service: RenderedText, signal: AbortSignal): Promise<void>;
  stop(signal: AbortSignal): Promise<void>;
  listHosts(): Promise<readonly string[]>;
  /** Reads each interface's addresses from the files. */
  readSeats(): Promise<readonly (readonly [id: string, seat: NicAddresses])[]>;
  readLeases(): Promise<Leases>;
  putHost(entry: HostEntry, bridge: string, signal: AbortSignal): Promise<void>;
  /** Writes the names of the whole cluster, as lines of a hosts file. */
  putNames(lines: string): Promise<void>;
  /** Also releases the lease, which would otherwise block the address until it expires. */
  removeHost(id: string, bridge: string, signal: AbortSignal): Promise<void>;
}

export interface HostEntry {
  readonly id: string;
  readonly seat: NicAddresses;
  /** The NIC's fully qualified DNS name, followed by its aliases, as in a hosts file. */
  readonly name: string | undefined;
  /** The search domains, starting with its own. */
  readonly domains: readonly string[];
}

/** Lists the addresses that the running dnsmasq still reserves for removed NICs, one per line. */
const staleFile = 'dnsmasq.stale';
const clusterNames = 'cluster';
const staleMax = 1_000;
const stopCheckMs = 5;
const endingLimitMs = 2_000; // limits the wait if the PID has been reused

export function createDnsmasqProcess(
  commands: CommandRunner,
  clock: Clock,
  directory: string,
): DnsmasqProcess {
  // The digest is in the name of the configuration file, which the command line of the process shows.
  const configPath = (digest: string): string => join(directory, `dnsmasq-${digest}.conf`);
  const pathIn = (dir: string, id: string): string => join(directory, dir, id);
  const stalePath = join(directory, staleFile);
  const service: Service = {
    program: 'dnsmasq',
    pidFile: join(directory, pidFile),
    mark: `--conf-file=${join(directory, 'dnsmasq-')}`,
  };
  const serially = oneAtATime();

  const findDigest = async (): Promise<string | undefined> =>
    (await findService(service))?.rest.replace(/\.conf$/, '');

  async function stop(signal: AbortSignal): Promise<void> {
    await stopService(service, clock, signal);
    await untilEnded(await readPid(directory), clock, signal);
  }

  async function forgetOtherConfigs(digest: string): Promise<void> {
    for (const name of await readdir(directory)) {
      if (/^dnsmasq-.*\.conf$/.test(name) && join(directory, name) !== configPath(digest)) {
        await rm(join(directory, name), { force: true });
      }
    }
  }

  /** The lease of a former MAC address would block its IP address. If this fails, the lease expires by itself. */
  async function releaseLease(bridge: string, hwaddr: string, signal: AbortSignal): Promise<void> {
    const leased = (await readLeases()).get(hwaddr);
    if (leased === undefined) return;
    await commands
      .run({ program: 'dhcp_release', args: [bridge, leased, hwaddr] }, signal)
      .catch(() => signal.throwIfAborted());
  }

  return {
    observe: () => serially(findDigest),
    stop: (signal) => serially(() => stop(signal)),

    async start({ text, digest }, signal) {
      for (const dir of [hostsDirectory, namesDirectory, domainsDirectory]) {
        await mkdir(join(directory, dir), { recursive: true, mode: 0o755 });
      }
      await replaceFile(configPath(digest), text, 0o644);
      // A mistake in raw.dnsmasq must not stop the server that is running.
      if ((await findDigest()) !== undefined)
        await commands.run(
          { program: 'dnsmasq', args: ['--test', `--conf-file=${configPath(digest)}`] },
          signal,
        );
      await serially(() => restart(digest, signal));
      await forgetOtherConfigs(digest);
    },

    listHosts,

    async readSeats() {
      const ids = await listHosts();
      const seats = await Promise.all(
        ids.map(async (id) => parseHostLine(await readText(pathIn(hostsDirectory, id)))),
      );
      return ids.flatMap((id, index) => {
        const seat = seats[index];
        return seat === undefined ? [] : [[id, seat] as const];
      });
    },

    readLeases,

    async putNames(lines) {
      // The directory may have just been removed with its network, and must not be recreated.
      if (await isAccessible(join(directory, namesDirectory)))
        await putFile(pathIn(namesDirectory, clusterNames), lines);
    },

    async putHost({ id, seat, name, domains }, bridge, signal) {
      const { hwaddr = seat.hwaddr } = parseHostLine(await readText(pathIn(hostsDirectory, id))) ?? {};
      if (hwaddr !== seat.hwaddr) await releaseLease(bridge, hwaddr, signal);
      const files = [
        [pathIn(hostsDirectory, id), buildHostLine(seat, domains.length === 0 ? undefined : id)],
        [pathIn(domainsDirectory, id), buildDomainLines(id, domains)],
        [pathIn(namesDirectory, id), name === undefined ? '' : buildNameLines(seat, name)],
      ] as const;
      const changes = await Promise.all(files.map(([path, text]) => putFile(path, text)));
      await serially(async () => {
        const stale = (await readText(stalePath)).split('\n');
        const isInTheWay = addressesOf(seat).some((address) => stale.includes(address));
        if (isInTheWay || stale.length > staleMax || changes.includes('replaced')) await refresh(signal);
      });
    },

    async removeHost(id, bridge, signal) {
      const line = await readText(pathIn(hostsDirectory, id));
      if (line === '') return;
      const seat = parseHostLine(line) ?? { hwaddr: '', ipv6Addresses: [] };
      await releaseLease(bridge, seat.hwaddr, signal);
      await serially(async () => {
        const lines = `${addressesOf(seat).join('\n')}\n`;
        const [noted] = await Promise.allSettled([appendFile(stalePath, lines)]);
        for (const dir of [namesDirectory, domainsDirectory, hostsDirectory])
          await rm(pathIn(dir, id), { force: true });
        // If the addresses cannot be recorded, as on a full disk, dnsmasq is restarted now.
        if (noted.status === 'rejected') await refresh(signal);
      });
    },
  };

  async function readLeases(): Promise<Leases> {
    return parseLeases(await readText(join(directory, leasesFile)));
  }

  async function listHosts(): Promise<readonly string[]> {
    const names = await listDirectory(join(directory, hostsDirectory));
    return names.filter((name) => !/(\.new|~)$/.test(name));
  }

  async function restart(digest: string, signal: AbortSignal): Promise<void> {
    await stop(signal);
    await rm(stalePath, { force: true });
    await commands.run({ program: 'dnsmasq', args: [`--conf-file=${configPath(digest)}`] }, signal);
  }

  async function refresh(signal: AbortSignal): Promise<void> {
    const digest = await findDigest();
    if (digest !== undefined) await restart(digest, signal);
  }
}

async function putFile(path: string, text: string): Promise<'made' | 'replaced' | 'same'> {
  const before = await readText(path);
  if (before === text) return 'same';
  await mkdir(dirname(path), { recursive: true, mode: 0o755 });
  // dnsmasq ignores only names that end in "~". It would read any other temporary file, and never forget its entries.
  await replaceFile(path, text, 0o644, `${path}~`);
  return before === '' ? 'made' : 'replaced';
}

async function readPid(directory: string): Promise<number | undefined> {
  const pid = Number(await readText(join(directory, pidFile)));
  return Number.isSafeInteger(pid) && pid > 1 ? pid : undefined;
}

/** An exiting process releases its memory, and with it its command line, shortly before its sockets. */
async function untilEnded(pid: number | undefined, clock: Clock, signal: AbortSignal): Promise<void> {
  if (pid === undefined) return;
  const isEnding = async (): Promise<boolean> =>
    (await readText(`/proc/${pid}/cmdline`)) === '' && (await identifyProcess(pid)) !== undefined;
  const untilMs = clock.monotonicMs() + endingLimitMs;
  while (clock.monotonicMs() < untilMs && (await isEnding())) await clock.sleep(stopCheckMs, signal);
}
