import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseStartTicks } from '../../../../../src/hostagent/exec/process-identity.ts';
import { parseIdMap } from '../../../../../src/hostagent/exec/id-map.ts';
import {
  parseCgroupDirectories,
  parseCgroupRoots,
} from '../../../../../src/hostagent/cgroup/cgroup-places.ts';
import { parseCgroupControllers } from '../../../../../src/hostagent/instance/instance-host.ts';
import { parseLxcFailure, parseLxcInfo } from '../../../../../src/hostagent/instance/lxc/lxc-output.ts';
import { hasTcpListener } from '../../../../../src/hostagent/instance/backend/has-listener.ts';

const fixture = (name: string): string =>
  readFileSync(new URL(`../../../../fixtures/${name}`, import.meta.url), 'utf8');

describe('hostagent/instance/lxc parsers', () => {
  it('read the state of a container', () => {
    assert.deepEqual(parseLxcInfo('RUNNING 8515\n'), { state: 'RUNNING', pid: 8515 });
    assert.deepEqual(parseLxcInfo('STOPPED -1\n'), { state: 'STOPPED' });
  });

  it('find the first error cause in an LXC log', () => {
    assert.equal(
      parseLxcFailure(fixture('lxc-5.0.2/start-failed.log')),
      'No such file or directory - Failed to attach "mvabc" to bridge "br0", bridge interface doesn\'t exist',
    );
    assert.equal(parseLxcFailure(''), undefined);
  });

  it('find the listening sockets', () => {
    const table = `  sl  local_address rem_address   st tx_queue rx_queue
   0: 00000000:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000 0 0 1
   1: 0100007F:0050 0100007F:D431 01 00000000:00000000 00:00000000 00000000 0 0 2
`;
    assert.deepEqual([hasTcpListener(table, 8_080), hasTcpListener(table, 80)], [true, false]);
  });

  it('read the start of a process whose name holds spaces and parentheses', () => {
    const stat = (state: string): string =>
      `42 (a) b (c) ${state} 1 42 42 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 987654 1000 10`;
    assert.deepEqual([parseStartTicks(stat('S')), parseStartTicks(stat('Z'))], [987_654, undefined]);
  });

  const cgroup1 =
    'cgroup /sys/fs/cgroup/cpu cgroup rw,relatime,cpu 0 0\ncgroup /sys/fs/cgroup/memory cgroup rw,memory 0 0\n';
  const cgroup2 = 'cgroup2 /sys/fs/cgroup cgroup2 rw 0 0\n';
  const controllers = [
    { name: 'legacy', mounts: cgroup1, unified: '', want: { cpu: 'v1', memory: 'v1' } },
    {
      name: 'unified',
      mounts: cgroup2,
      unified: 'cpuset cpu io memory pids\n',
      want: { cpu: 'v2', cpuset: 'v2', io: 'v2', memory: 'v2', pids: 'v2' },
    },
    { name: 'hybrid', mounts: cgroup1 + cgroup2, unified: '\n', want: { cpu: 'v1', memory: 'v1' } },
    { name: 'none', mounts: '', unified: '', want: {} },
  ];
  for (const { name, mounts, unified, want } of controllers) {
    it(`find the cgroup controllers: ${name}`, () => {
      assert.deepEqual(parseCgroupControllers(mounts, unified), want);
    });
  }

  it('find the cgroup roots, including the cgroup of PID 1', () => {
    assert.deepEqual(parseCgroupRoots(cgroup2, '0::/init.scope\n'), ['/sys/fs/cgroup']);
    assert.deepEqual(parseCgroupRoots(cgroup2, '0::/lxc/outer\n'), [
      '/sys/fs/cgroup',
      '/sys/fs/cgroup/lxc/outer',
    ]);
  });

  const mountInfo = (root: string, point: string, type: string, options: string): string =>
    `35 31 0:32 ${root} ${point} rw,relatime shared:9 - ${type} ${type} ${options}\n`;
  const unified = mountInfo('/', '/sys/fs/cgroup', 'cgroup2', 'rw,nsdelegate');
  const legacy = [
    mountInfo('/', '/sys/fs/cgroup/cpu,cpuacct', 'cgroup', 'rw,cpu,cpuacct'),
    mountInfo('/', '/sys/fs/cgroup/systemd', 'cgroup', 'rw,xattr,name=systemd'),
    mountInfo('/', '/sys/fs/cgroup/unified', 'cgroup2', 'rw'),
  ].join('');
  const placed = '/muster/abc/default_web/payload';
  const places = [
    { name: 'one for all', mounts: unified, process: `0::${placed}\n`, want: ['/sys/fs/cgroup'] },
    {
      name: 'below a service, and with processes that have moved down',
      mounts: unified,
      process: `0::/system.slice/musterd.service${placed}/init.scope\n`,
      want: ['/sys/fs/cgroup/system.slice/musterd.service'],
    },
    {
      name: 'one for each controller, each somewhere else',
      mounts: legacy,
      process: `9:name=systemd:/user.slice${placed}\n4:cpu,cpuacct:/limited/7${placed}\n0::/elsewhere\n`,
      want: ['/sys/fs/cgroup/systemd/user.slice', '/sys/fs/cgroup/cpu,cpuacct/limited/7'],
    },
    {
      name: 'of a host that is a container itself',
      mounts: mountInfo('/docker/7f', '/sys/fs/cgroup', 'cgroup2', 'rw'),
      process: `0::/docker/7f${placed}\n`,
      want: ['/sys/fs/cgroup'],
    },
    { name: 'none', mounts: unified, process: '0::/muster/abc/default_web-2/payload\n', want: [] },
  ];
  for (const { name, mounts, process, want } of places) {
    it(`find where the cgroup of a process is: ${name}`, () => {
      const found = parseCgroupDirectories(mounts, process, 'muster/abc/default_web');
      assert.deepEqual(
        found,
        want.map((place) => `${place}/muster/abc/default_web`),
      );
    });
  }
});

describe('hostagent/exec/id-map', () => {
  const own = 'alice:100000:65536\nroot:1000000:1000000000\n';
  it('uses the ID range that root has in both /etc/subuid and /etc/subgid', () => {
    assert.deepEqual(parseIdMap(own, 'root:1000000:65536\n'), { base: 1_000_000, count: 65_536 });
  });

  const refused = [
    { name: 'root has none', subuid: 'alice:100000:65536\n', subgid: own },
    { name: 'the files differ', subuid: own, subgid: 'root:2000000:65536\n' },
    { name: 'it is too small', subuid: 'root:1000000:1000\n', subgid: 'root:1000000:1000\n' },
  ];
  for (const { name, subuid, subgid } of refused) {
    it(`reports which subordinate ID entry to add when ${name}`, () => {
      assert.throws(() => parseIdMap(subuid, subgid), /root:1000000:1000000000/);
    });
  }
});
