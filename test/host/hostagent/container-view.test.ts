import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { startLxcfs, stopLxcfs } from '../../../scripts/lab/lxcfs.ts';
import { clusters, instances } from '../../../src/api/generated/resources.ts';
import { openTenants, type Running, type Tenants } from '../../support/host/tenants.ts';
import { eventually } from '../../support/host/test-host.ts';

describe('host: what a container sees of its limits and devices', function () {
  this.timeout(60_000);
  const directory = join(tmpdir(), `muster-lxcfs-${process.pid}`);
  const lxcfs = join(directory, 'mount');
  let tenants: Tenants;
  let small: Running;
  const inside = (running: Running, script: string): string =>
    tenants.within(running, 'sh', '-ec', script).trim();
  const readMemoryKib = (running: Running) => Number(/\d+/.exec(inside(running, 'cat /proc/meminfo'))?.[0]);
  const readCpus = ({ pid }: Running) =>
    /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  const patch = (name: string, spec: object) =>
    tenants.agent.ask({
      verb: 'patch',
      resource: instances,
      name: { namespace: 'blue', name },
      patch: { spec },
    });

  before(async () => {
    await startLxcfs(lxcfs);
    process.env['MUSTER_LXCFS_DIR'] = lxcfs;
    const network = { spec: { type: 'bridge' }, status: { ipv4Address: '10.91.39.1/24' } };
    tenants = await openTenants('view', ['blue'], network);
    small = await tenants.startInstance('blue', 'small', { resources: { cpus: 1, memory: '96Mi' } });
  });
  after(async () => {
    delete process.env['MUSTER_LXCFS_DIR'];
    await stopLxcfs(lxcfs);
    rmSync(directory, { recursive: true });
    await tenants.agent.stop();
    tenants.host.dispose();
  });

  it('shows its own memory, CPUs, uptime and load', () => {
    assert.equal(readMemoryKib(small), 96 * 1_024);
    assert.equal(inside(small, 'nproc; grep -c ^processor /proc/cpuinfo'), '1\n1');
    const hostUptime = Number.parseFloat(readFileSync('/proc/uptime', 'utf8'));
    assert(Number.parseFloat(inside(small, 'cat /proc/uptime')) < hostUptime - 1);
    assert(Number(/\/(\d+)/.exec(inside(small, 'cat /proc/loadavg'))?.[1]) < 20);
  });

  it('has /dev/fuse, /dev/net/tun and /dev/mqueue', () => {
    assert.equal(inside(small, 'stat -c %a /dev/fuse /dev/net/tun'), '666\n666');
    inside(small, 'tunctl -t tap7; ip link show tap7; : <>/dev/fuse; touch /dev/mqueue/queue');
    assert.match(inside(small, 'cat /dev/mqueue/queue'), /^QSIZE:0/);
  });

  it('gets /dev/fuse back when a device of its own at that path is removed', async () => {
    await tenants.create(clusters, 'cluster', {
      spec: { hostAccess: [{ instances: ['blue/*'], nodes: ['/dev/null'] }] },
    });
    const devices = { own: { type: 'unix-char', unixDevice: { source: '/dev/null', path: '/dev/fuse' } } };
    const covered = await tenants.startInstance('blue', 'covered', { devices });
    const readNumbers = () => inside(covered, 'stat -c %t:%T /dev/fuse || :');
    assert.equal(readNumbers(), '1:3');
    await patch('covered', { devices: { own: null } });
    await eventually(readNumbers, (seen) => seen === 'a:e5');
  });

  it('spreads containers over the CPUs, and follows a changed limit', async () => {
    const other = await tenants.startInstance('blue', 'other', { resources: { cpus: 1 } });
    assert.equal(new Set([small, other].map(readCpus)).size, Math.min(2, availableParallelism()));
    const untilCount = (count: number) =>
      eventually(
        () => inside(other, 'nproc'),
        (seen) => seen === `${count}`,
      );
    await patch('other', { resources: { cpus: null } });
    await untilCount(availableParallelism());
    await patch('other', { resources: { cpus: 1 } });
    await untilCount(1);
  });

  it('starts without lxcfs, and then shows the memory of the host', async () => {
    await stopLxcfs(lxcfs);
    const plain = await tenants.startInstance('blue', 'plain', { resources: { cpus: 1, memory: '96Mi' } });
    assert.equal(readMemoryKib(plain), totalmem() / 1_024);
    assert.equal(inside(plain, 'nproc'), '1');
  });
});
