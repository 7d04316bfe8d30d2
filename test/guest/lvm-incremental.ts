import assert from 'node:assert/strict';
import type { StorageStep } from '../../src/hostagent/storage/driver.ts';
import { describeIncremental } from '../support/contracts/incremental-contract.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';

const signal = new AbortController().signal;
const guest = useGuestHost();

const open = (name: string) => () => ({
  driver: guest.host.storage.lvm ?? assert.fail(),
  pool: { name, uid: `uid-${name}`, source: `/tmp/${name}.img`, settings: { volumeSize: '64MiB' } },
});
const here = open('here');
const there = open('there');

async function applyToBoth(step: StorageStep): Promise<void> {
  for (const { driver, pool } of [here(), there()]) await driver.apply(pool, step, signal);
}

describe('thin pools:', () => {
  before(async () => {
    guest.run('modprobe -a loop dm-mod fuse');
    await applyToBoth({ action: 'createPool', sizeBytes: 1024 ** 3 });
  });
  describeIncremental('lvm', here, there);
  after(() => applyToBoth({ action: 'deletePool' }));
});
