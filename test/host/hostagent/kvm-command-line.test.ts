import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmod, chown, copyFile, mkdir, mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { vmProgram } from '../../../src/hostagent/exec/jail.ts';
import type { RuntimeSpec, MachineSpec } from '../../../src/hostagent/instance/driver.ts';
import { writeAgentLoader } from '../../../src/hostagent/instance/qemu/launch-machine.ts';
import { writeConfigDrive } from '../../../src/hostagent/instance/qemu/guest/write-config-drive.ts';
import { firmwareOf } from '../../../src/hostagent/instance/qemu/hardware/board.ts';
import { QmpMonitor } from '../../../src/hostagent/instance/qemu/monitor.ts';
import { buildQemuLaunch } from '../../../src/hostagent/instance/qemu/qemu-args.ts';
import { machineDiskFile } from '../../../src/hostagent/storage/content/unpack-disk.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import { machineLimits, vmNic } from '../../support/host/empty-machine.ts';

const nobody = 65_534;
// In namespaces of its own, where null devices stand in for KVM and vhost-net.
const withOwnDevices = `mount -t tmpfs dev /dev; mkdir /dev/net
for name in null kvm vhost-net; do mknod -m 666 /dev/$name c 1 3; done
mknod -m 666 /dev/urandom c 1 9; mknod /dev/net/tun c 10 200
ulimit -c 0; exec "$@"`;

/** Starts QEMU in its jail, and returns its status and its log. */
async function tryLaunch(machine: MachineSpec, hasVhost: boolean) {
  const home = await mkdtemp(join(tmpdir(), 'muster-kvm-'));
  const commands = createCommandBroker(silentLogger);
  const rootfs = join(home, 'disk');
  const spec: RuntimeSpec = {
    name: 'vm',
    uid: 'u',
    epoch: 1,
    hostname: 'vm',
    rootfs,
    environment: {},
    limits: machineLimits,
    machine,
    devices: [vmNic, { ...vmNic, id: 'tap1' }],
  };
  try {
    await mkdir(rootfs);
    const { template, variables } = firmwareOf(spec);
    await copyFile(template, join(rootfs, variables));
    await writeFile(join(rootfs, machineDiskFile), '');
    await truncate(join(rootfs, machineDiskFile), machineLimits.diskBytes);
    for (const name of ['.', variables, machineDiskFile]) await chown(join(rootfs, name), nobody, nobody);
    await chmod(rootfs, 0o700);
    const shown = [
      await writeConfigDrive(commands, home, spec, signal),
      ...(await writeAgentLoader(commands, home, spec, signal)),
    ];
    const settings = { hasVhost, isBuffered: true, nowMs: clock.now() };
    const { options, words } = buildQemuLaunch(spec, ['tap0', 'tap1'], 'kvm', settings);
    const start = [
      ...[vmProgram, 'start', `--user=${nobody}`, `--home=${home}`, `--disk=${rootfs}`, ...options],
      ...[...shown.map((path) => `--show=${path}`), '--'],
      ...words.map((word) =>
        word
          .replace(/^kvm$/, 'tcg')
          .replace(/^host,/, 'max,')
          .replace('hv-vpindex=on', 'hv-vpindex=off'),
      ),
    ];
    const namespaces = ['--mount', '--net', 'sh', '-ec', withOwnDevices, 'start'];
    await commands.run({ program: 'unshare', args: [...namespaces, ...start] }, signal);
    const monitor = new QmpMonitor({ clock, commands }, home);
    const { status } = await monitor.read('query-status', signal).catch(() => ({ status: 'ended' }));
    return { status, log: await readFile(join(home, 'qemu.log'), 'utf8') };
  } finally {
    spawnSync(vmProgram, ['end', `--home=${home}`]);
    commands.close();
    await rm(home, { recursive: true });
  }
}

describe('host: the command line for KVM, with its accelerator, its CPU model and hv-vpindex replaced', () => {
  const machines: Readonly<Record<string, MachineSpec>> = {
    'version 1': { hasSecureBoot: false },
    'version 2 with a BIOS': { version: 2, hasSecureBoot: false, hasBios: true },
    'Windows with Secure Boot': { version: 2, hasSecureBoot: true, isWindows: true },
  };
  for (const [what, machine] of Object.entries(machines)) {
    it(`is accepted by QEMU for ${what}`, async () => {
      assert.deepEqual(await tryLaunch(machine, false), { status: 'prelaunch', log: '' });
    });
  }

  for (const [what, machine] of Object.entries(machines).slice(0, 2)) {
    it(`is accepted with vhost-net up to the first ioctl for ${what}`, async () => {
      const { log } = await tryLaunch(machine, true);
      assert.match(log, /^.*vhost=on,vhostfds?=[\d:]+: vhost_set_owner failed: Inappropriate ioctl/);
    });
  }
});
