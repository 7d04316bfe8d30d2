import assert from 'node:assert/strict';
import { isProblem } from '../../../src/hostagent/device/attach-device.ts';
import { createNodeDriver, resolveNode } from '../../../src/hostagent/device/node.ts';
import type { GuestHost } from './guest-host.ts';
import { zfsOf } from './zfs-host.ts';

const signal = new AbortController().signal;
const name = 'default_tenant';

export function describeDelegation(guest: GuestHost): void {
  const { run } = guest;
  const deviceOf = (dataset: string) => resolveNode('own', 'unix-char', { source: '/dev/zfs', dataset });
  async function attach(dataset: string) {
    const attachments = await createNodeDriver().attach(deviceOf(dataset), signal);
    return isProblem(attachments) ? assert.fail(attachments.message) : attachments;
  }
  async function plug(dataset: string): Promise<void> {
    const attachments = await attach(dataset);
    await guest.host.instances.apply(
      { action: 'plug', name, device: deviceOf(dataset).spec, attachments },
      signal,
    );
  }
  async function inside(script: string): Promise<string> {
    const { pid = 0 } = (await guest.host.instances.observe(name, signal)) ?? {};
    return run(`nsenter -t ${pid} -p -U -m -r -w /bin/sh -ec '${script}' 2>&1 || echo failed`);
  }

  before(async () => {
    run(`truncate -s 256M /tmp/lent; zpool create -m none lent /tmp/lent; zfs create lent/plain
      for name in blue green; do zfs create -o zoned=on -o quota=32M lent/$name; done`);
    const driver = zfsOf(guest.host);
    const pool = { name: 'roots', uid: 'roots', source: 'lent', settings: { takeOver: true } };
    const from = { kind: 'image', digest: `sha256:${'0'.repeat(64)}`, image: guest.image } as const;
    await driver.apply(pool, { action: 'createPool' }, signal);
    await driver.apply(pool, { action: 'createVolume', volume: { name, from } }, signal);
    await driver.apply(pool, { action: 'attachVolume', name }, signal);
    const { rootfs = '' } = (await driver.observe(pool, signal)).volumes[0] ?? {};
    run(`cp -L --parents /usr/sbin/zfs $(ldd /usr/sbin/zfs | grep -o '/[^ ]*') ${rootfs}`);
    const devices = [deviceOf('lent/blue').spec];
    const spec = {
      name,
      uid: 'i2',
      epoch: 1,
      hostname: 'tenant',
      rootfs,
      environment: {},
      limits: {},
      devices,
    };
    await guest.host.instances.apply({ action: 'define', spec }, signal);
    await guest.host.instances.apply(
      { action: 'start', name, attachments: { own: await attach('lent/blue') } },
      signal,
    );
  });
  after(() => guest.host.instances.apply({ action: 'kill', name }, signal));

  it('lets a container create, mount and roll back datasets within its delegated dataset', async () => {
    const said = await inside(`zfs create -o mountpoint=/data lent/blue/data; echo before >/data/letter
      zfs snapshot lent/blue/data@first; echo after >/data/letter; zfs rollback lent/blue/data@first; cat /data/letter`);
    assert.equal(said, 'before\n');
  });

  it('hides other datasets from the container, and enforces its quota', async () => {
    assert.equal(await inside('zfs list -H -o name'), 'lent\nlent/blue\nlent/blue/data\n');
    for (const line of [
      'set quota=none lent/blue',
      'set zoned=off lent/blue',
      'create lent/more',
      'destroy lent/green',
    ])
      assert.match(await inside(`zfs ${line}`), /^cannot .*failed\n$/s);
  });

  it('replaces a delegated dataset while the container runs, idempotently', async () => {
    await guest.host.instances.apply({ action: 'unplug', name, device: deviceOf('lent/blue').spec }, signal);
    await plug('lent/green');
    await plug('lent/green');
    assert.equal(await inside('zfs list -H -o name'), 'lent\nlent/green\n');
  });

  it('refuses a dataset that the host has not released, and those of pools', async () => {
    await assert.rejects(plug('lent/plain'), /zfs set zoned=on lent\/plain/);
    for (const dataset of ['lent', 'lent/muster-roots'])
      await assert.rejects(plug(dataset), new RegExp(`delegating ${dataset}: it belongs to a storage pool`));
  });
}
