import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { chmodSync, mkdtempSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import type { VolumeImage } from '../../../src/hostagent/storage/driver.ts';

/** Of 4 GiB each. */
export const blankDisks = ['/dev/vdb', '/dev/vdc'] as const;
/** As blank and as large, and its SMART says that it fails. */
export const wornDisk = '/dev/nvme0n1';

/** As long as a real one, and the same each time. */
export const uidOf = (name: string): string =>
  hash('md5', name).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

export interface GuestHost {
  readonly host: Host;
  readonly image: VolumeImage;
  /** Its `/bin/busybox` is no program. Unpacked and sent at a fraction of the cost. */
  readonly smallImage: VolumeImage;
  /** The same data directory, as a musterd that has just started sees it. */
  readonly reopen: (commands?: CommandRunner) => Promise<Host>;
  readonly run: (script: string) => string;
}

/** For the cases in `test/guest/`. Nothing is cleaned up: the whole machine goes. */
export function useGuestHost(): GuestHost {
  // They format disks by name.
  assert(
    readFileSync('/proc/mounts', 'utf8').includes('lowerdir=/host,upperdir=/changes/'),
    'these cases run only through scripts/test-in-guest.ts',
  );
  const dataDir = mkdtempSync('/tmp/host-');
  chmodSync(dataDir, 0o711);
  const broker = createCommandBroker(silentLogger);
  const reopen = (commands: CommandRunner = broker): Promise<Host> =>
    createHost({ commands, clock: systemClock, dataDir });
  let host: Host | undefined;
  before(async () => {
    execFileSync('sh', [
      '-ec',
      'cd /tmp; mkdir -p rootfs/bin rootfs/etc; seq 20000 >rootfs/bin/busybox; tar -cf small.tar rootfs',
    ]);
    host = await reopen();
  });
  return {
    get host() {
      return host ?? assert.fail('there is no host before the first case');
    },
    image: { path: resolve('busybox.tar.xz'), compression: 'xz' },
    smallImage: { path: '/tmp/small.tar', compression: 'none' },
    reopen,
    run: (script) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' }),
  };
}
