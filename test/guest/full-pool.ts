import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock } from '../../src/base/clock.ts';
import type { RuntimeSpec } from '../../src/hostagent/instance/driver.ts';
import { planInstance } from '../../src/hostagent/instance/plan.ts';
import { QmpMonitor } from '../../src/hostagent/instance/qemu/monitor.ts';
import { findRawDevice } from '../../src/hostagent/storage/raw/raw-device.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { eventually } from '../support/host/test-host.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const name = 'default_vm';
const volume = 'default_vm_1';
const blockCount = 600;
const blockBytes = 32 * 1024;
const strideBytes = 64 * 1024;
const waitMs = 10 * 60_000;
const guest = useGuestHost();

// Fills block N with the number N, and prints "." for each acknowledged write, "!" for an error and "$" at the end.
// The BIOS does not negotiate a write cache with virtio-blk, so QEMU syncs each write before it acknowledges it.
const bootSector = `
.code16
  xor %ax, %ax; mov %ax, %ds; mov %ax, %ss; mov $0x7c00, %sp
  mov $0x1000, %ax; mov %ax, %es; cld
  mov $1, %bp
next:
  mov %bp, %ax; xor %di, %di; mov $${blockBytes / 2}, %cx; rep stosw
  addl $${strideBytes / 512}, sector
  mov $0x4300, %ax; mov $0x80, %dl; mov $packet, %si; int $0x13
  mov $'!', %al; jc last
  mov $'.', %al; mov $0x3f8, %dx; out %al, %dx
  inc %bp; cmp $${blockCount}, %bp; jbe next
  mov $'$', %al
last:
  mov $0x3f8, %dx; out %al, %dx
1: hlt; jmp 1b
packet: .word 16, ${blockBytes / 512}, 0, 0x1000
sector: .quad 0
.org 510
.word 0xaa55
`;

describe('a VM in a thin pool of LVM', () => {
  it('pauses while the pool is full, resumes after it has grown, and loses no acknowledged write', async () => {
    const { commands, instances, places, storage } = guest.host;
    const driver = storage.lvm ?? assert.fail();
    const pool = { name: 'small', uid: 'uid-small', source: '/tmp/small.img' };
    const disk = { diskBytes: 64 * mib };
    guest.run('modprobe -a loop dm-mod');
    await driver.apply(pool, { action: 'createPool', sizeBytes: 40 * mib }, signal);
    await driver.apply(
      pool,
      { action: 'createVolume', volume: { name: volume, from: { kind: 'nothing' }, disk } },
      signal,
    );
    await driver.apply(pool, { action: 'attachVolume', name: volume }, signal);
    const { rootfs } = (await driver.observe(pool, signal)).volumes[0] ?? assert.fail();
    const device = (await findRawDevice(rootfs)) ?? assert.fail('its disk is not raw');
    writeFileSync('/tmp/boot.s', bootSector);
    guest.run(`cd /tmp; as -o boot.o boot.s; ld -Ttext=0x7c00 -e 0x7c00 --oformat=binary -o boot boot.o
      dd if=boot of=${device} conv=fsync status=none`);

    const spec: RuntimeSpec = {
      name,
      uid: 'u',
      epoch: 1,
      hostname: 'vm',
      rootfs,
      environment: {},
      devices: [],
      limits: { cpuCount: 1, memoryBytes: 64 * mib, ...disk },
      machine: { hasSecureBoot: false, hasBios: true },
    };
    const home = join(places.machines, name);
    const monitor = new QmpMonitor({ clock, commands }, home);
    const readStatus = async () => (await monitor.read('query-status', signal))['status'];
    const readConsole = () => /[.!$]*$/.exec(readFileSync(join(home, 'console.log'), 'latin1'))?.[0] ?? '';
    /** One round of the agent, which thaws a VM that it finds paused. */
    async function reconcile(): Promise<void> {
      const desired = { spec, isRunning: true, isFrozen: false, stopGraceMs: 0, startNotBeforeMs: 0 };
      for (const step of planInstance(desired, await instances.observe(name, signal), clock.now()).steps) {
        assert(step.action !== 'plug');
        await instances.apply(step.action === 'start' ? { ...step, attachments: {} } : step, signal);
      }
    }
    const untilPaused = async () => {
      await eventually(readStatus, (status) => status === 'io-error' || /[!$]/.test(readConsole()), waitMs);
      assert.match(readConsole(), /^\.+$/);
    };

    await reconcile();
    await untilPaused();
    await reconcile();
    await untilPaused();
    assert.match(JSON.stringify((await driver.measure(pool, signal)).health?.faults), /is full/);

    await driver.grow?.(pool, 160 * mib, signal);
    await reconcile();
    await eventually(readConsole, (said) => /[!$]/.test(said), waitMs);
    assert.equal(readConsole(), `${'.'.repeat(blockCount)}$`);
    await instances.apply({ action: 'kill', name }, signal);

    await driver.apply(pool, { action: 'detachVolume', name: volume }, signal);
    await driver.apply(pool, { action: 'attachVolume', name: volume }, signal);
    const bytes = readFileSync(dump(device));
    const lost = Array.from({ length: blockCount }, (_, index) => index + 1).filter((number) => {
      const wanted = Buffer.from(new Uint16Array(blockBytes / 2).fill(number).buffer);
      return !wanted.equals(bytes.subarray(number * strideBytes, number * strideBytes + blockBytes));
    });
    assert.deepEqual(lost, []);
    // The file system beside the disk is still writable.
    guest.run(`echo state >${rootfs}/probe; sync ${rootfs}/probe`);
  });
});

function dump(device: string): string {
  guest.run(`dd if=${device} of=/tmp/dump bs=4M iflag=direct status=none`);
  return '/tmp/dump';
}
