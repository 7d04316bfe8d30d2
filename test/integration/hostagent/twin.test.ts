import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { identifyProcess } from '../../../src/hostagent/exec/process-identity.ts';
import type { RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import { Machine } from '../../../src/hostagent/instance/qemu/machine.ts';
import { writeMachineState } from '../../../src/hostagent/instance/qemu/machine-state.ts';
import type { QemuDriverDeps } from '../../../src/hostagent/instance/qemu/machine-tools.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('hostagent: a VM that has arrived from another cluster', () => {
  const name = 'default_vm';
  const spec = { name, uid: 'u', epoch: 1, devices: [] } as unknown as RuntimeSpec; // a pause reads no more of it
  let machine: Machine;
  let qemu: Server;
  let directory: string;
  let asked: string[];

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'muster-twin-'));
    machine = new Machine({ clock: new FakeClock(), directory } as unknown as QemuDriverDeps, name); // likewise
    asked = [];
    qemu = createServer((socket) => {
      socket.on('error', () => undefined).write('{"QMP":{}}\n');
      socket.on('data', (bytes) => {
        const [, command = '', id] =
          /\{"execute":"([\w-]+)","arguments".*"id":"(.*)"/.exec(String(bytes)) ?? [];
        asked.push(command);
        const status = asked.includes('cont') ? 'running' : 'paused';
        socket.write(`${JSON.stringify({ id, return: { status } })}\n`);
      });
    });
  });

  afterEach(async () => {
    qemu.close();
    await rm(directory, { recursive: true });
  });

  /** Leaves what `receive` leaves. */
  async function arrive(): Promise<void> {
    const own = (await identifyProcess(process.pid)) ?? assert.fail();
    const start = { atMs: 0, spec, process: own, cgroups: [], oldLeases: [], unconnected: ['eth0'] };
    await writeMachineState(machine.tools.home, { spec, slots: [], start: { ...start, isTwin: true } });
    await once(qemu.listen(join(machine.tools.home, 'monitor')), 'listening');
  }

  it('is not resumed by the end of a snapshot that began before it arrived', async () => {
    await machine.pauses.whileQuiesced(1_000, arrive);
    assert.equal((await machine.observe(signal)).isFrozen, true);
    await machine.apply({ action: 'thaw', name }, signal);
    assert.equal((await machine.observe(signal)).isFrozen, false);
  });

  it('runs after a snapshot during which it was thawed', async () => {
    await arrive();
    await machine.pauses.whileQuiesced(1_000, () => machine.apply({ action: 'thaw', name }, signal));
    assert.equal((await machine.observe(signal)).isFrozen, false);
  });
});
