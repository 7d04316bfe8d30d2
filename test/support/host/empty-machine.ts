import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import type { NicSpec } from '../../../src/hostagent/device/driver.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import { planInstance, type DesiredInstance } from '../../../src/hostagent/instance/plan.ts';
import { QmpMonitor } from '../../../src/hostagent/instance/qemu/monitor.ts';
import { neverAborted as signal } from '../build-objects.ts';
import { createTestHost } from './test-host.ts';

export const machineName = 'default_vm';
export const machineLimits = { cpuCount: 1, memoryBytes: 128 * 2 ** 20, diskBytes: 2 * 2 ** 20 };
export const vmNic: NicSpec & { readonly bridge: string } = {
  type: 'nic',
  id: 'tap0',
  name: 'eth0',
  bridge: 'br0',
  hwaddr: '00:16:3e:00:00:01',
};

export type EmptyMachine = Awaited<ReturnType<typeof openEmptyMachine>>;

/** A host with the real driver and QEMU, and no guest but the firmware: nothing has to boot. */
export async function openEmptyMachine(hostName: string) {
  const name = machineName;
  const host = await createTestHost(hostName);
  const broker = createCommandBroker(silentLogger);
  const commands = host.inside(broker);
  const { instances: driver, places } = await createHost({
    commands,
    clock,
    dataDir: host.dataDir,
  });
  const monitor = new QmpMonitor({ clock, commands }, join(places.machines, name));
  const rootfs = join(host.dataDir, 'volume', 'rootfs');
  const usual: RuntimeSpec = {
    name,
    uid: 'u',
    epoch: 1,
    hostname: 'vm',
    rootfs,
    environment: {},
    devices: [],
    limits: machineLimits,
    machine: { hasSecureBoot: false, beginsEmpty: true },
  };
  host.run('ip', 'link', 'add', vmNic.bridge, 'type', 'bridge');
  await writeFile(join(places.ports, vmNic.id), '');
  await mkdir(rootfs, { recursive: true });
  const observe = () => driver.observe(name, signal);
  return {
    driver,
    host,
    monitor,
    observe,
    places,
    rootfs,
    readStatus: async () => (await monitor.read('query-status', signal))['status'],
    /** One round of the agent. */
    async desired(changes: Partial<RuntimeSpec> = {}, more: Partial<DesiredInstance> = {}): Promise<void> {
      const spec = { ...usual, ...changes };
      const desired = {
        spec,
        isRunning: true,
        isFrozen: false,
        stopGraceMs: 60_000,
        startNotBeforeMs: 0,
        ...more,
      };
      for (const step of planInstance(desired, await observe(), clock.now()).steps) {
        if (step.action === 'start') await driver.apply({ ...step, attachments: {} }, signal);
        else await driver.apply(step.action === 'plug' ? { ...step, attachments: [] } : step, signal);
      }
    },
    async remove(): Promise<void> {
      if ((await observe()) === undefined) return;
      await driver.apply({ action: 'kill', name }, signal);
      await driver.apply({ action: 'delete', name }, signal);
      await rm(rootfs, { recursive: true });
      await mkdir(rootfs);
    },
    close(): void {
      broker.close();
      host.dispose();
    },
  };
}
