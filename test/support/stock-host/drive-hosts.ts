import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { InstanceSpec, InstanceStatus } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { buildTestDisk, serialOutputMarkers } from '../../../src/cli/doctor/test-guest.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { buildInstance } from '../workloads/instances.ts';
import { stepMs, type StockHost } from './stock-host.ts';

/** OVMF under KVM makes the emulator of the host fail an assertion. */
export const biosGuest = {
  type: 'virtual-machine',
  boot: { firmware: 'BIOS' },
  migration: { stateful: true },
} as const;

/** Linux takes minutes to boot there. This guest counts on its disk, and halts if the count is not the one in its memory. */
export const counterGuest = { ...biosGuest, image: 'counter', profiles: [], resources: { memory: '128MiB' } };

/** What tests do with instances on emulated hosts, for which the commands' own waits are too short. */
export function driveHosts(cluster: () => TestCluster) {
  const muster = (line: string) => runMuster(cluster(), line.split(' '), { timeoutMs: stepMs });
  const patch = (target: string, spec: object) =>
    cluster().kubectl(['patch', target, '--type=merge', '-p', JSON.stringify({ spec })]);
  const until = (name: string, what: string, isRight: (status: InstanceStatus) => boolean) =>
    eventually(`${name} ${what}`, stepMs, async () => {
      const { metadata, status = {} } = await cluster().get(instances, name);
      assert(status.observedGeneration === metadata.generation && isRight(status), JSON.stringify(status));
      return status;
    });
  const readLog = (name: string) => eventually(`the log of ${name}`, stepMs, () => muster(`log ${name}`));
  /** A raw image has many more bytes for the hosts to fetch. */
  const importDisk = async (raw: string, alias: string) => {
    await runCommand('qemu-img', ['convert', '-O', 'qcow2', raw, `${raw}.qcow2`]);
    await muster(`image import --vm ${raw}.qcow2 --alias ${alias}`);
  };
  return {
    importDisk,
    readLog,
    importCounter: async (): Promise<void> => {
      const raw = path.join(cluster().directory, 'counter.raw');
      await writeFile(raw, buildTestDisk());
      await importDisk(raw, counterGuest.image);
    },
    assertCounts: async (name: string): Promise<void> => {
      const { length } = await readLog(name);
      const log = await eventually(`${name} counts`, stepMs, async () => {
        const later = (await readLog(name)).slice(length);
        assert(later.includes(serialOutputMarkers.good.repeat(3)) || later.includes(serialOutputMarkers.bad));
        return later;
      });
      assert(!log.includes(serialOutputMarkers.bad));
    },
    muster,
    patch,
    until,
    inside: (name: string, script: string) =>
      eventually(script, stepMs, async () =>
        (await runMuster(cluster(), ['exec', name, '--', 'sh', '-ec', script])).trim(),
      ),
    launch: async (
      name: string,
      host: StockHost,
      pool: string,
      spec: Partial<InstanceSpec>,
    ): Promise<void> => {
      const devices = {
        ...spec.devices,
        root: { type: 'disk', disk: { path: '/', pool, size: '128MiB' } },
      } as const;
      await cluster().apply(buildInstance(name, { ...spec, devices, placement: { member: host.name } }));
      await until(name, 'is ready', (status) => isTrue(status, 'Ready'));
    },
    /** Returns the outcome as "RESULT: MESSAGE". */
    move: async (name: string, { name: member }: StockHost): Promise<string> => {
      await patch(`instance/${name}`, { placement: { member } });
      const { lastMove } = await until(
        name,
        'has ended its move',
        (status) => status.move === undefined && status.lastMove?.to === member,
      );
      return `${lastMove?.result}: ${lastMove?.message ?? ''}`;
    },
  };
}
