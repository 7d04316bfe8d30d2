// Runs inside the guest, as cases of mocha: one for each driver.
import { readFileSync } from 'node:fs';

import { useGuestHost } from '../../../test/support/guest/guest-host.ts';
import { installZfs } from '../../../test/support/guest/zfs-host.ts';
import { measureDriver } from '../measure-driver.ts';
import { rowsPrefix, type GuestOrder, type Row } from '../order.ts';
import { printLogged, printStarted } from '../profile.ts';
import { startLoneLxd } from './lone-lxd.ts';
import { startLoneMuster } from './lone-muster.ts';
import { memberLog, runScript, settle } from './lone-system.ts';

const guest = useGuestHost();
const order = JSON.parse(readFileSync('order.json', 'utf8')) as GuestOrder; // see measure-in-guest.ts

describe('beside LXD:', () => {
  let ours: Awaited<ReturnType<typeof startLoneMuster>>;
  let theirs: Awaited<ReturnType<typeof startLoneLxd>>;

  before(async () => {
    await runScript('modprobe -a loop dm-thin-pool veth bridge');
    if (order.drivers.includes('zfs')) installZfs(guest);
    if (order.wire !== undefined) await reachCeph(order.wire);
    console.log('starting LXD');
    theirs = await startLoneLxd(order.imageFile);
    console.log('starting musterd');
    ours = await startLoneMuster(order);
  });

  // Mocha would tell why only after the last driver.
  afterEach(function () {
    if (this.currentTest?.err !== undefined) console.log(this.currentTest.err);
  });

  for (const driver of order.drivers) {
    it(driver, async () => {
      const addPool = async (pool: string): Promise<{ pool: string }> => {
        for (const system of [ours, theirs]) await system.addPool(pool, driver);
        return { pool };
      };
      console.log(`${driver}: creating the pools`);
      await ours.clear();
      await addPool(driver);
      const kind = driver === 'cephfs' ? 'volumes' : 'instances';
      const rows = await measureDriver({
        driver,
        ours: ours[kind],
        theirs: theirs[kind],
        settle,
        samples: order.samples,
        profile: order.isProfiled ? (work) => printLogged([memberLog], () => printStarted(work)) : undefined,
        prepareTransfers: () => addPool(`${driver}-far`),
      });
      console.log(rowsPrefix + JSON.stringify(rows.map(excuse)));
    });
  }
});

function excuse(row: Row): Row {
  return row.driver === 'cephfs' && row.what === 'create'
    ? { ...row, theirsMs: 'makes no volume of an image' }
    : row;
}

function reachCeph({ address, monitor, key }: NonNullable<GuestOrder['wire']>): Promise<void> {
  return runScript(`
    modprobe -a virtio_net rbd ceph; ip address add ${address} dev eth0; ip link set eth0 up
    mkdir -p /etc/ceph; cd /etc/ceph
    printf '[global]\\nmon_host = ${monitor}\\n' >ceph.conf
    printf '[client.admin]\\nkey = ${key}\\n' >ceph.client.admin.keyring`);
}
