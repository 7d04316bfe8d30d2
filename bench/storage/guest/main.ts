// Runs inside the guest, as cases of mocha: one for each driver.
import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';

import { useGuestHost } from '../../../test/support/guest/guest-host.ts';
import { installZfs } from '../../../test/support/guest/zfs-host.ts';
import { measureDriver } from '../measure-driver.ts';
import { rowsPrefix, type GuestOrder, type Row } from '../order.ts';
import { startLoneLxd } from './lone-lxd.ts';
import { startLoneMuster } from './lone-muster.ts';
import { runScript } from './lone-system.ts';

const guest = useGuestHost();
const order = JSON.parse(readFileSync('order.json', 'utf8')) as GuestOrder; // see measure-in-guest.ts
const calmMs = 300;
const mostSettlingMs = 20_000;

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
    ours = await startLoneMuster(order.imageFile);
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
      await ours.clear();
      await addPool(driver);
      const kind = driver === 'cephfs' ? 'volumes' : 'instances';
      const rows = await measureDriver({
        ...{ driver, ours: ours[kind], theirs: theirs[kind], settle },
        samples: driver.startsWith('ceph') ? 1 : order.samples,
        transfers: 1,
        prepareTransfers: () => addPool(`${driver}-far`),
      });
      console.log(rowsPrefix + JSON.stringify(rows.map(excuse)));
    });
  }
});

function excuse(row: Row): Row {
  return row.driver === 'cephfs' && row.what === 'create' ? { ...row, theirsMs: 'makes no volume of an image' } : row;
}

function reachCeph({ address, monitor, key }: NonNullable<GuestOrder['wire']>): Promise<void> {
  return runScript(`
    modprobe -a virtio_net rbd ceph; ip address add ${address} dev eth0; ip link set eth0 up
    mkdir -p /etc/ceph; cd /etc/ceph
    printf '[global]\\nmon_host = ${monitor}\\n' >ceph.conf
    printf '[client.admin]\\nkey = ${key}\\n' >ceph.client.admin.keyring`);
}

/** There is one processor, so whatever a system does after its answer would be charged to the other. */
async function settle(): Promise<void> {
  await runScript('sync');
  const readIdleMs = (): number => cpus()[0]?.times.idle ?? 0;
  for (const untilMs = performance.now() + mostSettlingMs; performance.now() < untilMs; ) {
    const beforeMs = readIdleMs();
    await delay(calmMs);
    if (readIdleMs() - beforeMs > 0.7 * calmMs) return;
  }
}
