import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { release } from 'node:os';
import type { Host } from '../../../src/hostagent/host/host.ts';
import type { StorageDriver } from '../../../src/hostagent/storage/driver.ts';
import type { GuestHost } from './guest-host.ts';

const built = '/mnt/build/zfs';

export function installZfs({ run }: GuestHost): void {
  const modules = `${built}/${release()}`;
  assert(existsSync(modules), 'ZFS is not built for this kernel: run scripts/build-zfs');
  run(`
    cp -rsf ${built}/usr/sbin ${built}/usr/bin /usr; cp -rsf ${built}/usr/lib/x86_64-linux-gnu ${built}/usr/lib/udev /usr/lib
    insmod ${modules}/spl.ko; insmod ${modules}/zfs.ko`);
}

export function zfsOf({ storage }: Host): StorageDriver {
  return storage.zfs ?? assert.fail('there is no driver zfs');
}
