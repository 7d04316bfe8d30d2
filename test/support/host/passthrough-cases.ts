// Runs inside the guest of test/long/vms/passthrough.test.ts. A guest in that guest would take too long to boot: QEMU is asked what it has.
import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { createLogger } from '../../../src/base/logger.ts';
import { findDeviceNodes } from '../../../src/hostagent/device/find-device-nodes.ts';
import { resolveNode } from '../../../src/hostagent/device/node.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import { QmpMonitor } from '../../../src/hostagent/instance/qemu/monitor.ts';
import { eventually } from '../eventually.ts';

const { signal } = new AbortController();
const commands = createCommandBroker(createLogger({ level: 'silent', name: 'passthrough' }));
const { instances } = await createHost({ commands, clock, dataDir: '/run/data' });
const name = 'default_vm';
const monitor = new QmpMonitor({ clock, commands }, `/run/data/machines/${name}`);
const ask = async (command: string) => JSON.stringify(await monitor.ask(command, {}, signal));
const spec: RuntimeSpec = {
  name,
  uid: 'u',
  epoch: 1,
  hostname: 'vm',
  rootfs: '/run/volume/rootfs',
  environment: {},
  limits: { memoryBytes: 64 * 2 ** 20 },
  machine: { hasSecureBoot: false, hasHugePages: true, beginsEmpty: true },
  devices: [{ type: 'pci', id: 'sound', address: '0000:00:09.0' }],
};
await mkdir(spec.rootfs, { recursive: true });
await instances.apply({ action: 'define', spec }, signal);
await instances.apply({ action: 'start', name, attachments: {} }, signal);
await instances.apply({ action: 'freeze', name }, signal);

await test('a machine has a PCI device of its host', async () => {
  assert.equal(await monitor.ask('qom-get', { path: 'sound', property: 'x-pci-device-id' }, signal), 0x2668);
});

await test('its memory is huge pages', async () => {
  assert.match(await readFile('/proc/meminfo', 'utf8'), /HugePages_Total: +40\nHugePages_Free: +8\n/);
});

await test('it gets a block device of its host, and loses it', async () => {
  const device = resolveNode('disk', 'unix-block', { source: '/dev/vdb' }).spec;
  await instances.apply({ action: 'plug', name, device, attachments: [] }, signal);
  assert.match(await ask('query-block'), /"virtual-size":3145728[^}]*host_device/);
  await instances.apply({ action: 'unplug', name, device }, signal);
  assert.doesNotMatch(await ask('query-block'), /host_device/);
});

await test('it gets no block device that its host has mounted', async () => {
  const device = resolveNode('disk', 'unix-block', { source: '/dev/vda' }).spec;
  await assert.rejects(instances.apply({ action: 'plug', name, device, attachments: [] }, signal), /busy/);
});

await test('it gets a USB device of its host, and loses it', async () => {
  const { nodes } = await findDeviceNodes(new Map([['one', { type: 'usb' }]]), { gpus: [], usb: ['0627:*'] });
  const device = nodes[0]?.spec ?? assert.fail('the host has no tablet');
  await instances.apply({ action: 'plug', name, device, attachments: [] }, signal);
  await eventually('the tablet', 30_000, async () => {
    assert.match(await ask('x-query-usb'), /QEMU USB Tablet/);
  });
  await instances.apply({ action: 'unplug', name, device }, signal);
  assert.doesNotMatch(await ask('x-query-usb'), /Tablet/);
});

await instances.apply({ action: 'kill', name }, signal);
commands.close();
