import assert from 'node:assert/strict';
import { systemClock as clock } from '../../src/base/clock.ts';
import { createHost, type Host } from '../../src/hostagent/host/host.ts';
import type { PoolRef, StorageStep } from '../../src/hostagent/storage/driver.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';

// Run by test/long/ceph/ceph-kernel.test.ts, which brings the Ceph.
const guest = useGuestHost();
const { signal } = new AbortController();
const pool: PoolRef = {
  name: 'disks',
  uid: 'p1',
  source: 'disks',
  member: 'm1',
  settings: { volumeSize: '32MiB', ceph: { user: 'disks' } },
};
const name = 'default_web_1';
const twin = 'default_twin_1';
const driverOf = (host: Host) => host.storage.ceph ?? assert.fail('there is no driver ceph');
const apply = (step: StorageStep) => driverOf(guest.host).apply(pool, step, signal);
const runIn = (volume: string, script: string, host = guest.host) =>
  guest.run(`cd ${host.places.pools}/disks/instances/${volume}/rootfs; ${script}`);

describe('ceph with the module rbd', function () {
  this.bail(true);
  before(() => {
    guest.run('mkdir -p /etc/ceph; cp ceph.conf keyring /etc/ceph; modprobe -a virtio_net loop');
    guest.run('ip address add $(cat address) dev eth0; ip link set eth0 up');
  });

  it('uses the kernel client by default, and grows a mounted disk', async () => {
    await apply({ action: 'createVolume', volume: { name, from: { kind: 'nothing' } } });
    await apply({ action: 'limitVolume', name, sizeBytes: 96 * 1024 ** 2 });
    assert.match(runIn(name, 'echo before >letter; df -m .'), /^\/dev\/rbd\d+ +[89]\d /m);
  });

  it('maps a clone of a disk that is mounted', async () => {
    await apply({ action: 'createVolume', volume: { name: twin, from: { kind: 'volume', volume: name } } });
    await apply({ action: 'attachVolume', name: twin });
    assert.equal(runIn(twin, 'cat letter'), 'before\n');
  });

  it('fences a member only from the disk that another member has taken over', async () => {
    const other = await createHost({
      commands: guest.host.commands,
      clock,
      dataDir: '/tmp/other',
    });
    runIn(name, 'echo synced | dd of=letter conv=fsync status=none');
    const there: PoolRef = {
      ...pool,
      member: 'm2',
      settings: { ceph: { user: 'disks', client: 'Userspace' } },
    };
    await driverOf(other).apply(there, { action: 'attachVolume', name, isTakeover: true }, signal);
    const write = 'echo late | dd of=letter conv=fsync status=none';
    assert.throws(() => runIn(name, write), /Input\/output error|Read-only/);
    runIn(twin, write);
    assert.equal(runIn(name, 'cat letter', other), 'synced\n');
  });

  it('unmaps both disks', async () => {
    await apply({ action: 'closePool' });
    assert.equal(guest.run('ls /sys/bus/rbd/devices'), '');
  });
});
