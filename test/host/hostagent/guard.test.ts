import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { instances } from '../../../src/api/generated/resources.ts';
import { cgroupBaseOf, locateCgroup } from '../../../src/hostagent/cgroup/cgroup-places.ts';
import { leaseDirectoryOf } from '../../../src/hostagent/lease/lease-directory.ts';
import { buildPlacedInstance, createSurroundings, getInstance } from '../../support/host/host-objects.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from '../../support/host/test-host.ts';

const waitMs = 40_000;

describe("host: the guard process that enforces instances' run leases", function () {
  this.timeout(90_000);
  let host: TestHost;
  let agent: TestAgent;
  const containers = (): string => join(host.dataDir, 'instances');
  const findGuard = (): number =>
    Number(spawnSync('pgrep', ['-f', `muster-guard.*${containers()}`], { encoding: 'utf8' }).stdout);
  const patch = (change: object) =>
    agent.ask({
      verb: 'patch',
      resource: instances,
      name: { namespace: 'default', name: 'web' },
      patch: change,
    });
  const untilHeld = (state: string, not = 0) =>
    eventually(
      async () => (await getInstance(agent, 'web'))?.status,
      (status) => status?.state === state && status.pid !== not && status.runLease?.heldBy === 'Guard',
      waitMs,
    );

  before(async () => {
    host = await createTestHost('guard');
    agent = await host.startAgent();
    await createSurroundings(agent, '10.91.145.1/24');
    await agent.ask({ verb: 'create', resource: instances, object: buildPlacedInstance('web') });
    await patch({ status: { runLease: { epoch: 1 } } });
    await untilHeld('Running');
  });

  after(() => {
    host.dispose();
    rmSync(leaseDirectoryOf(containers()), { recursive: true, force: true });
  });

  it('kills an instance without musterd, also a frozen one, and lets it boot only with a new lease', async () => {
    await patch({ spec: { frozen: true } });
    const { pid = 0 } = (await untilHeld('Frozen')) ?? {};
    await agent.kill();
    // As root inside can do it. The freezer of cgroup v1, where the host has it, holds back even SIGKILL.
    const places = await locateCgroup(pid, `${cgroupBaseOf(containers())}/default_web/payload`);
    assert.notDeepEqual(places, []);
    for (const place of places.filter((one) => existsSync(join(one, 'freezer.state')))) {
      mkdirSync(join(place, '.inner'));
      writeFileSync(join(place, '.inner', 'cgroup.procs'), `${pid}`);
      for (const cgroup of ['.', '.inner']) writeFileSync(join(place, cgroup, 'freezer.state'), 'FROZEN');
    }
    writeFileSync(join(leaseDirectoryOf(containers()), 'default_web'), '1\n');
    await eventually(
      () => existsSync(`/proc/${pid}`),
      (isThere) => !isThere,
      waitMs,
    );
    const own = join(containers(), 'default_web');
    assert.equal(spawnSync(join(own, 'plug-devices')).status, 1);
    assert.equal(readFileSync(join(own, 'devices.log'), 'utf8'), 'its run lease has ended\n');
    agent = await host.startAgent();
    await untilHeld('Frozen', pid);
  });

  it('restarts the guard when it is killed, and stops it with the last lease', async () => {
    const first = findGuard();
    assert(first > 0);
    process.kill(first, 'SIGKILL');
    await eventually(findGuard, (pid) => pid > 0 && pid !== first, waitMs);
    await agent.ask({ verb: 'delete', resource: instances, name: { namespace: 'default', name: 'web' } });
    await eventually(findGuard, (pid) => pid === 0, waitMs);
  });
});
