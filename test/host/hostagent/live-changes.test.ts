import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { clusters, instances, networks, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { plugProgram } from '../../../src/hostagent/instance/lxc/plug-devices.ts';
import { mergeDiff } from '../../../src/runtime/commit.ts';
import { viewInside, type InsideView } from '../../support/host/inside-view.ts';
import {
  disk,
  listNestedRows,
  listRows,
  subnets,
  tmpfs,
  type Row,
  type Setting,
} from '../../support/host/live-change-rows.ts';
import { openTenants, type Tenants } from '../../support/host/tenants.ts';
import { eventually } from '../../support/host/test-host.ts';

const key = { namespace: 'blue', name: 'web' };
const web = { hostName: 'blue_web' };
const block = `/dev/shm/muster-test-block-${process.pid}`;

function combine(settings: readonly Setting[]): Setting {
  return {
    devices: Object.fromEntries(settings.flatMap(({ devices = {} }) => Object.entries(devices))),
    resources: Object.fromEntries(settings.flatMap(({ resources = {} }) => Object.entries(resources))),
  };
}

describe('host: a live change gives the same result as a boot', function () {
  this.timeout(120_000);
  let tenants: Tenants;
  let share = '';
  let current: Setting = {};
  let pid = 0;

  async function patch(spec: unknown, isDone: (seen: Instance) => boolean): Promise<Instance> {
    const request = { verb: 'patch', resource: instances, name: key, patch: { spec } } as const;
    const { metadata } = (await tenants.agent.ask(request)) as Instance; // of the resource that was asked for
    const isCurrent = ({ status }: Instance): boolean =>
      findCondition(status, 'Ready')?.observedGeneration === metadata.generation;
    return tenants.until(key.namespace, key.name, (seen) => isCurrent(seen) && isDone(seen));
  }
  const isRunning = ({ status }: Instance): boolean =>
    status?.state === 'Running' && isTrue(status, 'Prepared');

  /** Returns the condition `Prepared`. */
  async function change(setting: Setting, isDone = isRunning) {
    const difference = mergeDiff(current, setting);
    current = setting;
    const { status } = await patch(difference, isDone);
    assert.equal(status?.pid, pid, 'the container was restarted');
    return findCondition(status, 'Prepared');
  }

  async function restart(isUp = isRunning): Promise<void> {
    await patch({ running: false }, ({ status }) => status?.state === 'Stopped');
    pid = (await patch({ running: true }, isUp)).status?.pid ?? 0;
  }

  /** Rows are independent of each other, so they share their restarts, which take most of the time. */
  async function compareWithBoot(rows: Readonly<Record<string, Row | string>>): Promise<InsideView[]> {
    const all = Object.values(rows).filter((row) => typeof row !== 'string');
    const steps = Array.from({ length: Math.max(...all.map(({ length }) => length)) + 1 }, (_, step) =>
      combine(all.map((row) => row[step] ?? {})),
    );
    const booted: InsideView[] = [];
    for (const [step, setting] of steps.entries()) {
      const before = viewInside(tenants.host, pid);
      const prepared = await change(setting);
      assert.equal(prepared?.reason, 'Prepared', prepared?.message);
      const live = viewInside(tenants.host, pid);
      assert.notDeepEqual(live, before, `step ${step} has changed nothing`);
      assert.doesNotMatch(JSON.stringify(live), /hidden/);
      await restart();
      booted.push(viewInside(tenants.host, pid));
      assert.deepEqual({ step, ...live }, { step, ...booted[step] });
    }
    // Once more without restarts, so that each change starts from what a live change has left.
    for (const [step, setting] of steps.entries()) {
      await change(setting);
      assert.deepEqual({ step, ...viewInside(tenants.host, pid) }, { step, ...booted[step] });
    }
    return booted;
  }

  const run = (script: string): string => tenants.within(web, 'sh', '-c', script).trim();
  const hasFailed = ({ status }: Instance): boolean => JSON.stringify(status).includes('"Failed"');
  const readStatus = async (): Promise<string> =>
    JSON.stringify((await tenants.until(key.namespace, key.name, hasFailed)).status);

  async function createVolume(name: string): Promise<void> {
    const rest = { spec: { pool: 'default' }, status: { member: 'm1' } };
    await tenants.create(storageVolumes, name, rest, key.namespace);
    const { status } = await eventually(
      async () =>
        (await tenants.agent.ask({
          verb: 'get',
          resource: storageVolumes,
          name: { ...key, name },
        })) as StorageVolume, // of the resource that was asked for
      (seen) => isTrue(seen.status, 'Ready'),
    );
    writeFileSync(join(status?.path ?? '', 'mark'), name);
  }

  before(async () => {
    const bridge = (ipv4Address: string) => ({ spec: { type: 'bridge' }, status: { ipv4Address } });
    tenants = await openTenants('live', [key.namespace], bridge(subnets.muster0));
    await tenants.create(networks, 'muster1', bridge(subnets.muster1));
    share = join(tenants.host.dataDir, 'share');
    for (const name of ['a', 'a/sub', 'b']) {
      mkdirSync(join(share, name), { recursive: true });
      writeFileSync(join(share, name, 'mark'), name);
    }
    // Neither node is ever opened.
    tenants.host.run('mknod', block, 'b', '7', '250');
    tenants.host.run('mknod', join(share, 'node'), 'c', '1', '5');
    const grant = {
      instances: ['blue/*'],
      privileged: true,
      paths: [share, '/dev/null', '/dev/zero', '/dev/full'],
      nodes: ['/dev/null', '/dev/zero', block],
      addresses: ['tcp:127.0.0.1:8080', 'udp:127.0.0.1:8081', 'tcp:127.0.0.1:8090'],
    };
    await tenants.create(clusters, 'cluster', { spec: { hostAccess: [grant] } });
    for (const name of ['one', 'two', 'three']) await createVolume(name);
    const files = [{ path: '/secrets/app', configMapRef: { name: 'app', optional: true } }];
    ({ pid } = await tenants.startInstance(key.namespace, key.name, { files, boot: { stopSeconds: 0 } }));
  });

  afterEach(() => change({}));

  after(() => {
    rmSync(block, { force: true });
    tenants.host.dispose();
  });

  it('for every type of device that is added, changed and removed', async () => {
    const views = await compareWithBoot(listRows(share, block).devices);
    assert.deepEqual(
      views.map(({ rules }) => rules.length),
      [1, 1, 0],
    );
  });

  it('for every limit that is set, changed and removed', () =>
    compareWithBoot(listRows(share, block).limits));

  it('for everything below a mount that is added, changed and removed', () =>
    compareWithBoot(listNestedRows(share)));

  it('keeps the files of a nested tmpfs, also where mounts are shared as under systemd', async () => {
    const inner = { in: tmpfs('/srv/data/in'), deep: tmpfs('/srv/data/in/deep', { size: '2Mi' }) };
    await change({ devices: inner });
    run('mount --make-rshared /; echo in >/srv/data/in/mark; echo deep >/srv/data/in/deep/mark');
    for (const devices of [{ ...inner, outer: tmpfs('/srv/data') }, inner]) {
      await change({ devices });
      assert.equal(run('cat /srv/data/in/mark /srv/data/in/deep/mark'), 'in\ndeep');
    }
    await restart();
  });

  it('keeps a nested mount in a privileged container', async () => {
    const devices = { inner: disk('/srv/in', join(share, 'a')) };
    const boss = await tenants.startInstance('blue', 'boss', { devices, security: { privileged: true } });
    for (const outer of [disk('/srv', join(share, 'a', 'sub')), null]) {
      const name = { ...key, name: 'boss' };
      await tenants.agent.ask({
        verb: 'patch',
        resource: instances,
        name,
        patch: { spec: { devices: { outer } } },
      });
      await eventually(
        () => tenants.within(boss, 'sh', '-c', 'cat /srv/mark /srv/in/mark 2>/dev/null; true'),
        (marks) => marks === (outer === null ? 'a' : 'a/suba'),
      );
    }
  });

  it('keeps a mount whose path resolves through a symlink to a location below a new mount', async () => {
    run('mkdir -p /real; ln -s /real /link');
    const inner = disk('/link/in', join(share, 'a'));
    await change({ devices: { inner } });
    await change({ devices: { inner, outer: tmpfs('/real') } });
    assert.equal(run('cat /link/in/mark'), 'a');
  });

  it('keeps a nested mount read-only', async () => {
    const inner = disk('/srv/in', join(share, 'a'), { readOnly: true, shifted: true });
    await change({ devices: { inner } });
    await change({ devices: { inner, outer: tmpfs('/srv') } });
    assert.equal(
      run('mount -o remount,bind,rw /srv/in 2>/dev/null; touch /srv/in/new 2>/dev/null; echo $?'),
      '1',
    );
  });

  it('keeps a nested mount, and reports it, if the new parent mount has no mount point for it', async () => {
    const inner = disk('/srv/no-place', join(share, 'a'));
    await change({ devices: { inner } });
    await change(
      { devices: { inner, outer: disk('/srv', join(share, 'b'), { readOnly: true }) } },
      hasFailed,
    );
    assert.match(await readStatus(), /nested device at \/srv\/no-place: Read-only/);
    assert.equal(run('cat /srv/no-place/mark'), 'a');
  });

  it("boots although a proxy's socket cannot be created in a mount, and reports it", async () => {
    const proxy = { bind: 'instance', listen: 'unix:/srv/p.sock', connect: 'tcp:127.0.0.1:8090' } as const;
    const outer = disk('/srv', join(share, 'b'), { readOnly: true });
    await change({ devices: { outer, socket: { type: 'proxy', proxy } } }, hasFailed);
    await restart((seen) => seen.status?.state === 'Running' && hasFailed(seen));
    assert.match(await readStatus(), /listening at unix:\/srv\/p.sock: Read-only/);
  });

  it('remounts a nested mount that an interrupted detach of its parent has unmounted', async () => {
    const inner = disk('/secrets/in', join(share, 'a'));
    await change({ devices: { inner } });
    const before = viewInside(tenants.host, pid);
    await change({ devices: { inner, outer: tmpfs('/secrets') } });
    tenants.host.run(plugProgram, 'unplug', `${pid}`, '/secrets');
    await change({ devices: { inner } });
    assert.deepEqual(viewInside(tenants.host, pid), before);
  });

  it('defers a second mount at the same path until a restart, and detaches the correct mount', async () => {
    const first = disk('/same', join(share, 'a'));
    const second = disk('/same/', join(share, 'b'));
    await change({ devices: { first } });
    const prepared = await change({ devices: { first, second } });
    assert.equal(prepared?.reason, 'RestartNeeded');
    assert.match(prepared.message, /the second mount at \/same/);
    await restart();
    assert.equal(run('cat /same/mark'), 'b');
    await change({ devices: { second } });
    assert.equal(run('cat /same/mark'), 'b');
    assert.equal(readFileSync(`/proc/${pid}/mounts`, 'utf8').split(' /same ').length, 2);
  });

  it('lets the container read a standard device node (/dev/zero) that is the source of a disk', async () => {
    await change({ devices: { zero: disk('/mnt/zero', '/dev/zero') } });
    assert.equal(run('head -c 3 /mnt/zero | wc -c'), '3');
  });

  it('refuses a non-standard device node as a disk source; the container boots but cannot open it', async () => {
    await change({ devices: { node: disk('/mnt/node', join(share, 'node')) } }, hasFailed);
    assert.match(await readStatus(), /is a device node.*unix-char/);
    await restart();
    assert.match(run('head -c 1 /mnt/node 2>&1; true'), /Permission denied/);
  });
});
