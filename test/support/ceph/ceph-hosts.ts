import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { listLoopDevicesBelow } from '../../../scripts/lab/loop-devices.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import type { PoolRef, PoolSettings, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import type { PowerCutWorld } from '../contracts/power-cut-contract.ts';
import { killClients } from '../contracts/power-cut-contract.ts';
import { testUsers } from './ceph-users.ts';
import { startCeph } from './ceph.ts';
import { createTestHost, eventually } from '../host/test-host.ts';
import type { KilledWorld } from '../contracts/killed-member.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';

const { signal } = new AbortController();

// Nothing runs from it, and each file takes its time on CephFS.
const imageScript =
  'cd "$0"; mkdir -p rootfs/bin rootfs/etc; echo program >rootfs/bin/busybox; ln -s busybox rootfs/bin/sh; tar -cJf "$1" rootfs';

const openHost = (commands: CommandRunner, dataDir: string) => createHost({ commands, clock, dataDir });

/** A Ceph, and the drivers of two members that use it, for the tests of one `describe`. */
export function useCephHosts(driverName: 'ceph' | 'cephfs', name: string = driverName) {
  const stack = new AsyncDisposableStack();
  let started: Awaited<ReturnType<typeof start>> | undefined;
  const open = () => started ?? assert.fail('Ceph has not started');
  const driverOf = (host: Host) =>
    host.storage[driverName] ?? assert.fail(`there is no driver ${driverName}`);

  async function start() {
    const ceph = stack.adopt(
      await startCeph({ name, osds: 1, hasFileSystem: driverName === 'cephfs' }),
      (one) => one.remove(),
    );
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    const startHost = async (member: string) => {
      const test = stack.adopt(await createTestHost(`${name}-${member}`), (one) => one.dispose());
      test.run('sh', '-ec', imageScript, test.dataDir, test.image);
      return {
        test,
        host: await openHost(commands, test.dataDir),
      };
    };
    return { ceph, commands, m1: await startHost('m1'), m2: await startHost('m2') };
  }

  before(async () => {
    started = await start();
  });
  after(async () => {
    await using _ = stack;
    await eventually(
      () =>
        [open().m1, open().m2].flatMap(({ test }) => [
          ...test.findLeftovers(),
          ...listLoopDevicesBelow(test.dataDir),
        ]),
      (left) => left.length === 0,
    );
  });

  /** A pool that is yet to be made, as each member sees it. */
  function describePool(source: string, more: PoolSettings = {}) {
    const uid = randomUUID();
    return (member: 'm1' | 'm2' = 'm1') => {
      const {
        ceph: { configFile },
        [member]: { host, test },
      } = open();
      // The members of tests would share a kernel.
      const ceph = { configFile, user: testUsers.ceph, client: 'Userspace', ...more.ceph } as const;
      const pool = {
        name: source,
        uid,
        source,
        member,
        settings: {
          volumeSize: '64MiB',
          ...more,
          ceph,
          cephfs: { configFile, user: testUsers.cephfs, ...more.cephfs },
        },
      };
      const driver = driverOf(host);
      const observe = () => driver.observe(pool, signal);
      return {
        driver,
        pool,
        host,
        test,
        observe,
        image: { path: test.image, compression: 'xz' } as const,
        openDriver: async (commands: CommandRunner) => driverOf(await openHost(commands, test.dataDir)),
        async apply(...steps: readonly StorageStep[]) {
          for (const step of steps) await driver.apply(pool, step, signal);
        },
        find: async (volume: string) =>
          (await observe()).volumes.find((one) => one.name === volume)?.rootfs ??
          assert.fail(`there is no volume ${volume}`),
      };
    };
  }

  /** The pool "cut". The script gets Ceph's configuration file and the place. */
  function describeKilled(stockScript: string, placeOf: (member: { host: Host; pool: PoolRef }) => string) {
    const on = describePool('cut');
    return (): KilledWorld => ({
      ...on(),
      commands: open().commands,
      takeStock: () =>
        execFileSync('sh', ['-c', stockScript, open().ceph.configFile, placeOf(on())], { encoding: 'utf8' }),
    });
  }

  function describeCut(): PowerCutWorld {
    const world = describePool('power')();
    async function cutPower() {
      // The metadata server would wait a minute for the lost clients, which is less than a host needs to boot.
      const impatient = ['config', 'set', 'mds', 'mds_cap_revoke_eviction_timeout', '2'];
      if (driverName === 'cephfs') await runCommand('ceph', ['--conf', open().ceph.configFile, ...impatient]);
      await killClients(world.test.dataDir);
    }
    return { ...world, commands: open().commands, cutPower };
  }

  return { open, describeCut, describeKilled, describePool };
}
