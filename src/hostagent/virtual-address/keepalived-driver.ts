import { constants, mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../base/clock.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { systemCodeOf } from '../../base/system-code-of.ts';
import type { CommandRunner } from '../exec/command.ts';
import { findService, stopService } from '../exec/service.ts';
import type { Link } from '../system/list-links.ts';
import type { HostLink, VirtualAddressDriver } from './driver.ts';
import { keepalivedFiles, renderKeepalived } from './keepalived-config.ts';

const directories = ['/usr/sbin', '/sbin', '/usr/bin'];

export interface KeepalivedDeps {
  readonly commands: CommandRunner;
  readonly clock: Clock;
  readonly directory: string;
}

/** Manages the member's own keepalived, which outlives musterd and is found by its PID file. */
export function createKeepalivedDriver({ commands, clock, directory }: KeepalivedDeps): VirtualAddressDriver {
  const file = (name: string): string => join(directory, name);
  const configPath = (digest: string): string => file(`keepalived-${digest}.conf`);

  // The digest of its configuration is part of its command line.
  const service = {
    program: 'keepalived',
    pidFile: file(keepalivedFiles.pid),
    mark: `--use-file=${file('keepalived-')}`,
  };
  const stop = (signal: AbortSignal): Promise<void> => stopService(service, clock, signal);

  return {
    async isInstalled() {
      const found = await Promise.all(directories.map((dir) => canRun(join(dir, 'keepalived'))));
      return found.includes(true);
    },

    async listLinks(signal) {
      return parseLinks(await commands.run({ program: 'ip', args: ['-json', 'addr', 'show'] }, signal));
    },

    async ensure(spec, signal) {
      const { text, checkScript, digest } = renderKeepalived(spec, directory);
      if ((await findService(service))?.rest === `${digest}.conf`) return;
      await stop(signal);
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await replaceFile(file(keepalivedFiles.check), checkScript, 0o700);
      await replaceFile(configPath(digest), text, 0o600);
      const pidFiles = [`--pid=${file(keepalivedFiles.pid)}`, `--vrrp_pid=${file(keepalivedFiles.vrrpPid)}`];
      const args = [`--use-file=${configPath(digest)}`, '--vrrp', ...pidFiles];
      await commands.run({ program: 'keepalived', args }, signal);
    },

    async describeReady() {
      const now = new Date(clock.now());
      try {
        await utimes(file(keepalivedFiles.ready), now, now);
      } catch (error) {
        if (systemCodeOf(error) !== 'ENOENT') throw error;
        await writeFile(file(keepalivedFiles.ready), '', { mode: 0o600 });
      }
    },

    describeNotReady: () => rm(file(keepalivedFiles.ready), { force: true }),

    async remove(signal) {
      await stop(signal);
      await rm(directory, { recursive: true, force: true });
    },
  };
}

/** Parses the output of `ip -json addr`. */
export function parseLinks(text: string): readonly HostLink[] {
  const links = JSON.parse(text) as readonly Partial<Link>[]; // the format is defined by iproute2
  return links.flatMap(({ ifname, addr_info: entries = [] }) => {
    if (ifname === undefined) return [];
    const addresses = entries.flatMap(({ local, prefixlen }) =>
      local === undefined || prefixlen === undefined ? [] : [{ address: local, prefixLength: prefixlen }],
    );
    return [{ name: ifname, addresses }];
  });
}

async function canRun(path: string): Promise<boolean> {
  return isAccessible(path, constants.X_OK);
}
