import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { formatCpuArgument } from '../../../src/hostagent/instance/qemu/cpu/cpu-model.ts';
import { expandHostCpu } from '../../../src/hostagent/instance/qemu/cpu/read-host-cpu.ts';
import { fitHotplugMib } from '../../../src/hostagent/instance/qemu/cpu/address-bits.ts';
import { FirmwareHangDetector } from '../../../src/hostagent/instance/qemu/firmware-watch.ts';
import { qemuProgram } from '../../../src/hostagent/instance/qemu/qemu-args.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import { FakeClock } from '../../support/fake-clock.ts';
import { machineLimits, openEmptyMachine, type EmptyMachine } from '../../support/host/empty-machine.ts';

/** Starts an emulated QEMU with these words, and returns what it has printed once it has run the QMP commands. */
function tryQemu(words: readonly string[], ...commands: readonly object[]) {
  const input = [{ execute: 'qmp_capabilities' }, ...commands, { execute: 'quit' }]
    .map((one) => JSON.stringify(one))
    .join('\n');
  const usual = [
    '-S',
    '-machine',
    'pc-q35-7.2',
    '-accel',
    'tcg',
    '-nodefaults',
    '-display',
    'none',
    '-qmp',
    'stdio',
  ];
  return spawnSync(qemuProgram, [...usual, ...words], { input, encoding: 'utf8', timeout: 30_000 });
}

describe("host: a virtual machine's platform", () => {
  let machine: EmptyMachine;
  before(async () => (machine = await openEmptyMachine('vm3')));
  after(() => machine.close());

  // The model max stands in for host, which needs KVM.
  it('limits the CPU features on a more capable member to those that the guest booted with', async () => {
    const broker = createCommandBroker(silentLogger);
    const expand = (isNesting: boolean) => expandHostCpu(broker, { accelerator: 'tcg', isNesting }, signal);
    const [own, nesting] = await Promise.all([expand(false), expand(true)]).finally(() => broker.close());
    assert(own !== undefined && nesting !== undefined);
    assert.deepEqual(
      [own, nesting].map(({ flags }) => ['svm', 'npt', 'aes'].filter((flag) => flags.includes(flag)).join()),
      ['aes', 'svm,npt,aes'],
    );
    const booted = {
      ...own,
      flags: own.flags.filter((flag) => flag !== 'aes'),
      // QEMU 10 reports family 0 for max, and then chooses the model itself.
      numbers: { ...own.numbers, family: 6, model: 42 },
    };
    const option = formatCpuArgument({ accelerator: 'kvm', own, resumed: { cpu: booted } }).replace(
      /^host/,
      'max',
    );
    const reads = ['aes', 'svm', 'sse2', 'model'].map((property) => ({
      execute: 'qom-get',
      arguments: { path: '/machine/unattached/device[0]', property },
    }));
    const { stdout, stderr } = tryQemu(['-cpu', option], ...reads);
    assert.deepEqual(stdout.match(/(?<="return": )\w+/g), ['false', 'false', 'true', '42'], stderr);
  });

  it('has as much hot-pluggable memory as QEMU accepts with 36 address bits', () => {
    const start = (mib: number, more: number) =>
      tryQemu(['-cpu', 'Westmere,phys-bits=36', '-m', `${mib}M,slots=16,maxmem=${mib + more}M`]);
    for (const mib of [1_024, 3_000, 8_192]) assert.equal(start(mib, fitHotplugMib(mib, 36)).status, 0);
    assert.match(start(1_024, 32_768).stderr, /phys-bits too low/);
  });

  // A paused QEMU stands in for hung firmware, because only Debian 12's OVMF has a known way to hang.
  it('reports a booted VM that reads from no disk for three minutes, until it does', async () => {
    const clock = new FakeClock();
    const watch = new FirmwareHangDetector(clock, machine.monitor);
    const observeAfter = async (ms: number, { isBoot = true, isFrozen = false } = {}) => {
      await clock.advance(ms);
      return (await watch.observe({ atMs: 1, isBoot }, isFrozen, signal)).isFirmwareHung === true;
    };
    try {
      await machine.desired({}, { isRunning: false });
      await machine.driver.whileQuiesced('default_vm', 600_000, async () => {
        await machine.desired();
        assert.deepEqual(
          [
            await observeAfter(0),
            await observeAfter(600_000, { isFrozen: true }),
            await observeAfter(179_000),
          ],
          [false, false, false],
        );
        await eventually('the report', 30_000, async () => assert(await observeAfter(1_000)));
        assert.equal(await observeAfter(0, { isBoot: false }), false);
      });
      await eventually('a read', 120_000, async () => assert.equal(await observeAfter(0), false));
    } finally {
      await machine.remove();
    }
  });

  it('refuses nesting without KVM', async () => {
    await assert.rejects(machine.desired({ isNesting: true }), /security.nesting needs a member with KVM/);
    await machine.remove();
  });

  // A sparse file in a small tmpfs stands in for a thin volume.
  it('loses no acknowledged write when the device below its file system runs out of space', async () => {
    const sh = (script: string) =>
      execFileSync('sh', ['-ec', script, join(machine.host.dataDir, 'thin'), machine.rootfs], {
        stdio: 'pipe',
      });
    const write = (words: string) =>
      machine.monitor.ask(
        'human-monitor-command',
        { 'command-line': `qemu-io root "${words}"` },
        signal,
        60_000,
      );
    mkdirSync(join(machine.host.dataDir, 'thin'));
    try {
      sh(`mount -t tmpfs -o size=48m thin "$0"; truncate -s 512M "$0/volume"
        mkfs.ext4 -q -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 "$0/volume"
        mount -o loop,noinit_itable "$0/volume" "$1"; rmdir "$1/lost+found"`);
      const limits = { ...machineLimits, diskBytes: 128 * 1024 ** 2 };
      await machine.desired({ limits });
      await machine.desired({ limits }, { isFrozen: true });
      await write('write -P 1 0 20M');
      await write('write -P 2 20M 40M');
      sh('mount -o remount,size=256m "$0"');
      // The second write is refused, with the error on which QEMU pauses a guest. Another process writes the log.
      await eventually('the error in the log', 30_000, async () => {
        const log = await readFile(join(machine.places.machines, 'default_vm/qemu.log'), 'utf8');
        assert.deepEqual(log.match(/write failed: .*/g), ['write failed: No space left on device']);
      });
      await machine.driver.apply({ action: 'kill', name: 'default_vm' }, signal);
      sh(`qemu-io -r -f raw -t none -c 'read -q -P 1 0 20M' "$1/root.img"`);
    } finally {
      await machine.driver.apply({ action: 'kill', name: 'default_vm' }, signal);
      sh('umount "$1" || :; umount -l "$0"');
      await machine.remove();
    }
  });
});
