import { describeIncremental } from '../support/contracts/incremental-contract.ts';
import { uidOf, useGuestHost } from '../support/guest/guest-host.ts';
import { installZfs, zfsOf } from '../support/guest/zfs-host.ts';

const signal = new AbortController().signal;
const guest = useGuestHost();

const open = (name: string) => () => {
  const driver = zfsOf(guest.host);
  const source = driver.defaultSource(guest.host.places.pools, name);
  return { driver, pool: { name, uid: uidOf(name), source } };
};
const here = open('here');
const there = open('there');

describe('a host with zfs:', () => {
  before(async () => {
    installZfs(guest);
    guest.run('modprobe fuse');
    for (const { driver, pool } of [here(), there()])
      await driver.apply(pool, { action: 'createPool', sizeBytes: 512 * 1024 ** 2 }, signal);
  });
  describeIncremental('zfs', here, there);
});
