import assert from 'node:assert/strict';

import { describeHub } from '../../../scripts/lab/spec.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { InstanceStatus } from '../../../src/api/generated/instance.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { serialOutputMarkers } from '../../../src/cli/doctor/test-guest.ts';
import { eventually } from '../../support/eventually.ts';
import { suite } from '../../support/stock-host/build-disk.ts';
import { counterGuest, driveHosts } from '../../support/stock-host/drive-hosts.ts';
import { stepMs, type StockHost } from '../../support/stock-host/stock-host.ts';
import { useTwoHosts } from '../../support/stock-host/two-hosts.ts';
import { applyImage } from '../../support/workloads/instances.ts';

const names = ['box', 'vm'];

describe(`long: two emulated Debian hosts (${suite}) with Linux's NFS client, which lose power`, function () {
  this.timeout(4 * stepMs);
  this.bail(true); // each case continues where the one before it ended
  const { cluster, newer, older } = useTwoHosts({ name: 'cuts' });
  const { assertCounts, importCounter, inside, launch, move, muster, patch, readLog, until } =
    driveHosts(cluster);
  const listRunning = (host: StockHost) =>
    host.run(`find /sys/fs/cgroup -path '*/payload/cgroup.events' -exec grep -l 'populated 1' {} + |
      awk -F/ '{ print $(NF - 2) }' | sort`);

  /** Returns the epochs of both instances, once that host runs them under a lease. */
  async function untilHeldBy(host: StockHost, heldBy: string): Promise<readonly number[]> {
    const isHeld = (status: InstanceStatus) =>
      status.member === host.name && isTrue(status, 'Ready') && status.runLease?.heldBy === heldBy;
    const found = await Promise.all(names.map((name) => until(name, 'holds a lease', isHeld)));
    return found.map(({ epoch = 0 }) => epoch);
  }

  async function assertHealed(target: StockHost, epochs: readonly number[], word: string): Promise<void> {
    assert.deepEqual(
      await untilHeldBy(target, 'Guard'),
      epochs.map((epoch) => epoch + 1),
    );
    assert.equal(await inside('box', 'cat /word'), word);
    await eventually('the guest finds its earlier count', stepMs, async () =>
      assert((await readLog('vm')).trimEnd().endsWith(serialOutputMarkers.bad)),
    );
  }

  async function assertReturnsEmpty(host: StockHost, other: StockHost): Promise<void> {
    await eventually(`${host.name} leaves its quarantine`, stepMs, async () => {
      const { status } = await cluster().get(members, host.name);
      assert(status?.state === 'Online' && status.healing?.state === 'Watched', JSON.stringify(status));
    });
    assert.deepEqual([await listRunning(host), await listRunning(other)], ['', 'default_box\ndefault_vm\n']);
  }

  before(async () => {
    await importCounter();
    await applyImage(cluster());
    await Promise.all([launch('vm', older, 'shared', counterGuest), launch('box', newer, 'shared', {})]);
  });

  it('moves a VM on NFS live under KVM to the newer host', async () => {
    await older.run(`grep ' nfs4 ' /proc/mounts; pgrep -f 'accel [k]vm'`);
    await assertCounts('vm');
    assert.match(await move('vm', newer), /^Moved/);
    await assertCounts('vm');
  });

  it('heals the instances of a host that loses power, with all synced data', async () => {
    await muster('cluster set cluster.healing_threshold=1');
    for (const name of names) await patch(`instance/${name}`, { placement: null });
    const epochs = await untilHeldBy(newer, 'Guard');
    await inside('box', 'echo first >/word; sync');
    await newer.run(
      'echo synced >synced; sync; sysctl -q vm.dirty_writeback_centisecs=0; echo unsynced >unsynced',
    );
    await newer.cutPower();
    await assertHealed(older, epochs, 'first');
  });

  it('readmits the host that lost power, which has lost its unsynced writes and starts no instance', async () => {
    await newer.powerOn();
    await newer.connect(describeHub(cluster().lab.spec));
    assert.equal(await newer.run('cat synced unsynced || :'), 'synced\n');
    await assertReturnsEmpty(newer, older);
  });

  it('lets the watchdog reset a host that hangs, and heals its instances', async () => {
    await patch(`member/${older.name}`, { watchdog: '/dev/watchdog' });
    const epochs = await untilHeldBy(older, 'Watchdog');
    await inside('box', 'echo second >/word; sync');
    const bootId = await older.readBootId();
    // A member that is back before its instances are healed keeps them, and this one can boot that fast.
    await older.run('systemctl disable muster');
    // After a panic the kernel spins forever, so only the watchdog can reset the host.
    await older.run(
      `sync; sysctl -q kernel.panic=0; systemd-run --on-active=1 sh -c 'echo c >/proc/sysrq-trigger'`,
    );
    await assertHealed(newer, epochs, 'second');
    await older.waitForBoot(bootId);
    assert.match(await older.readConsole(), /Kernel panic/);
    await older.run('systemctl enable --now muster');
    await assertReturnsEmpty(older, newer);
  });

  it('causes no AppArmor denial', async () => {
    for (const host of [newer, older])
      assert.equal(await host.run(`journalctl _TRANSPORT=kernel -o cat | grep 'apparmor="DENIED"' || :`), '');
  });
});
