// Runs inside the guest of test/long/instances/hardware.test.ts: the real drivers, on a kernel that has what most test machines lack.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { InstanceDevice } from '../../../src/api/generated/instance.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { createLogger } from '../../../src/base/logger.ts';
import { isProblem } from '../../../src/hostagent/device/attach-device.ts';
import { findDeviceNodes } from '../../../src/hostagent/device/find-device-nodes.ts';
import { createNodeDriver } from '../../../src/hostagent/device/node.ts';
import { createTpmDriver, resolveTpm } from '../../../src/hostagent/device/tpm.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import type { InstanceStep } from '../../../src/hostagent/instance/driver.ts';
import { eventually } from '../eventually.ts';

const { signal } = new AbortController();
const commands = createCommandBroker(createLogger({ level: 'silent', name: 'hardware' }));
const { instances, storage } = await createHost({
  commands,
  clock,
  dataDir: '/run/data',
});
const name = 'default_web';
const store = (pool: string, step: StorageStep) =>
  storage.dir.apply({ name: pool, uid: pool, source: `/run/${pool}/pool` }, step, signal);
const rootfsOf = (pool: string, volume: string): string => `/run/${pool}/pool/instances/${volume}/rootfs`;

async function inside(script: string): Promise<string> {
  const session = await instances.open(
    name,
    { words: ['sh', '-c', script], environment: {}, user: 0, group: 0 },
    signal,
  );
  session.stdin.end();
  return (await Promise.all([text(session.stdout), text(session.stderr)])).join('').trim();
}

async function plugNodes(device: InstanceDevice): Promise<void> {
  const { nodes } = await findDeviceNodes(new Map([['one', device]]), { gpus: ['0000:00:09.0'], usb: ['*'] });
  for (const node of nodes) {
    const attachments = await createNodeDriver().attach(node, signal);
    assert(!isProblem(attachments));
    await instances.apply({ action: 'plug', name, device: node.spec, attachments }, signal);
  }
}

/** As the agent would. The kernel gives a new TPM 750 ms for an answer, which an emulated CPU may miss. */
function insist(step: InstanceStep): Promise<void> {
  return eventually(step.action, 120_000, () => instances.apply(step, signal));
}

/** Both in hexadecimal digits. */
function askTpm(node: string, command: string): Promise<string> {
  return inside(
    `exec 3<>${node}; echo ${command} | xxd -r -p >&3; dd bs=4096 count=1 <&3 2>/dev/null | xxd -p -c 100`,
  );
}

for (const pool of ['ext4', 'xfs', 'plain']) await store(pool, { action: 'createPool' });
const image = { path: process.argv[2] ?? '', compression: 'xz' } as const;
await store('ext4', {
  action: 'createVolume',
  volume: { name, from: { kind: 'image', digest: 'sha256:0', image } },
});
const spec = {
  name,
  uid: 'u',
  epoch: 1,
  hostname: 'web',
  rootfs: rootfsOf('ext4', name),
  environment: {},
  limits: {},
  devices: [],
};
await instances.apply({ action: 'define', spec }, signal);
await instances.apply({ action: 'start', name, attachments: {} }, signal);

await test('a running container is held to its size on ext4, and given more', async () => {
  const fill = 'dd if=/dev/zero of=/root/big bs=1M count=8 conv=fsync';
  await store('ext4', { action: 'limitVolume', name, sizeBytes: 6 * 2 ** 20 });
  assert.match(await inside(fill), /quota exceeded/);
  await store('ext4', { action: 'limitVolume', name });
  assert.match(await inside(fill), /8\+0 records out/);
});

await test('a volume is held to its size on XFS, and its neighbour is not', async () => {
  const fill = (volume: string) =>
    execFileSync('fallocate', ['-l', '4M', `${rootfsOf('xfs', volume)}/big`], { stdio: 'pipe' });
  for (const volume of ['a', 'b'])
    await store('xfs', { action: 'createVolume', volume: { name: volume, from: { kind: 'nothing' } } });
  await store('xfs', { action: 'limitVolume', name: 'a', sizeBytes: 2 ** 20 });
  assert.throws(() => fill('a'), /No space left/);
  fill('b');
});

await test('a size is refused without project quotas', async () => {
  await store('plain', { action: 'createVolume', volume: { name, from: { kind: 'nothing' } } });
  await assert.rejects(
    store('plain', { action: 'limitVolume', name, sizeBytes: 1 }),
    /has no project quotas/,
  );
});

await test('a size is left unenforced in a pool with optionalQuotas', async () => {
  const pool = {
    name: 'plain',
    uid: 'plain',
    source: '/run/plain/pool',
    settings: { dir: { optionalQuotas: true } },
  };
  await storage.dir.apply(pool, { action: 'limitVolume', name, sizeBytes: 1 }, signal);
  execFileSync('fallocate', ['-l', '4M', `${rootfsOf('plain', name)}/big`]);
  execFileSync('rm', [`${rootfsOf('plain', name)}/big`]);
});

await test('a graphics card can be opened inside', async () => {
  await plugNodes({ type: 'gpu', gpu: { vendorId: '1234', gid: 44 } });
  assert.equal(await inside('stat -c "%t:%T %g" /dev/dri/card0 <>/dev/dri/card0'), 'e2:0 44');
});

await test('a USB device tells its ids inside, and no hub is there', async () => {
  await plugNodes({ type: 'usb' });
  assert.equal(
    await inside('for node in /dev/bus/usb/*/*; do head -c 12 $node | tail -c 4 | xxd -p; done'),
    '27060100',
  );
});

await test('a TPM keeps its state over a restart, and ends when it is taken away', async () => {
  // TPM2_NV_DefineSpace of eight bytes at index 0x1500000, by the owner with an empty password.
  const define = '80020000002d0000012a40000001000000094000000900000000000000000e01500000000b0002000200000008';
  const resolved = resolveTpm('trust', 'trust');
  const device = resolved.spec;
  const attachments = await createTpmDriver(commands).attach(resolved, signal);
  assert(!('reason' in attachments));
  await insist({ action: 'plug', name, device, attachments });
  assert.match(await askTpm('/dev/tpm0', define), /^8002.{8}00000000/);
  await instances.apply({ action: 'kill', name }, signal);
  while ((await instances.observe(name, signal))?.state !== 'Stopped') await clock.sleep(100);
  await insist({ action: 'start', name, attachments: { trust: attachments } });
  const alreadyDefined = /0000014c$/;
  assert.match(await askTpm('/dev/tpmrm0', define), alreadyDefined);
  await instances.apply({ action: 'unplug', name, device }, signal);
  assert.match(
    await inside('while [ -n "$(ls /sys/class/tpm)" ]; do sleep 1; done; ls /dev/tpm*'),
    /No such file/,
  );
});

commands.close();
