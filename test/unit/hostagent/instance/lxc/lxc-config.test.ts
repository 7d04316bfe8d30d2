import assert from 'node:assert/strict';
import { isHostError } from '../../../../../src/hostagent/exec/host-error.ts';
import type { RuntimeSpec } from '../../../../../src/hostagent/instance/driver.ts';
import { buildLxcConfig } from '../../../../../src/hostagent/instance/lxc/lxc-config.ts';
import type { InstanceHost } from '../../../../../src/hostagent/instance/instance-host.ts';

const spec: RuntimeSpec = {
  name: 'default_web',
  uid: 'u1',
  epoch: 1,
  hostname: 'web',
  rootfs: '/data/pools/default/instances/default_web_1/rootfs',
  environment: { GREETING: 'hello world' },
  limits: { cpuCount: 2, memoryBytes: 67_108_864 },
  devices: [],
};
const host: InstanceHost = {
  idMap: { base: 1_000_000, count: 65_536 },
  cgroups: { cpu: 'v1', memory: 'v1', pids: 'v1' },
  cpus: '0-7',
  share: { memoryBytes: 1_000_000_000, processCount: 4_000, processesEach: 1_000 },
};
const places = {
  directory: '/data/instances/default_web',
  plugDevices: '/data/instances/default_web/plug-devices',
  cgroup: 'muster/ab/default_web',
  ids: { base: 1_000_000, count: 65_536 },
  attachments: {},
};

describe('hostagent/instance/lxc/lxc-config', () => {
  it('writes everything that liblxc needs, in its own form', () => {
    assert.equal(
      buildLxcConfig(spec, host, places),
      `lxc.uts.name = web
lxc.rootfs.path = dir:/data/pools/default/instances/default_web_1/rootfs
lxc.idmap = u 0 1000000 65536
lxc.idmap = g 0 1000000 65536
lxc.autodev = 1
lxc.tty.max = 0
lxc.pty.max = 1024
lxc.mount.auto = proc:mixed sys:mixed cgroup:mixed
lxc.mount.entry = mqueue dev/mqueue mqueue nosuid,nodev,noexec,create=dir,optional 0 0
lxc.cap.drop = mac_admin mac_override sys_module sys_rawio sys_time
lxc.cgroup.dir.monitor = muster/ab/default_web/monitor
lxc.cgroup.dir.container = muster/ab/default_web/payload
lxc.cgroup.memory.limit_in_bytes = 67108864
lxc.cgroup.cpu.cfs_period_us = 100000
lxc.cgroup.cpu.cfs_quota_us = 200000
lxc.cgroup.pids.max = 1000
lxc.hook.start-host = '/data/instances/default_web/plug-devices'
lxc.hook.stop = '/data/instances/default_web/plug-devices'
lxc.net.0.type = empty
lxc.net.0.flags = up
lxc.console.logfile = /data/instances/default_web/console.log
lxc.console.size = 1MB
lxc.environment = GREETING=hello world
`,
    );
  });

  it('quotes a variable that ends with a blank', () => {
    const config = buildLxcConfig({ ...spec, environment: { A: '"b" ' } }, host, places);
    assert(config.endsWith('lxc.environment = "A="b" "\n'));
  });

  const lines = [
    {
      name: 'limits in the unified hierarchy',
      host: { ...host, cgroups: { cpu: 'v2', memory: 'v2', pids: 'v2' } } as const,
      want: [
        'lxc.cgroup2.pids.max = 1000',
        'lxc.cgroup2.memory.max = 67108864',
        'lxc.cgroup2.cpu.max = 200000 100000',
      ],
    },
    {
      name: 'filters system calls where the host has the list',
      host: { ...host, seccompProfile: '/usr/share/lxc/config/common.seccomp' },
      want: ['lxc.seccomp.profile = /usr/share/lxc/config/common.seccomp'],
    },
  ];
  for (const { name, host: other, want } of lines) {
    it(name, () => {
      const config = buildLxcConfig(spec, other, places).split('\n');
      assert.deepEqual(
        want.filter((line) => !config.includes(line)),
        [],
      );
    });
  }

  it('boots from the mount that the hook makes before the namespaces exist', () => {
    const rootMount = { path: '/data/root', hook: '/data/hook' };
    const config = buildLxcConfig(spec, host, { ...places, rootMount });
    assert.match(config, /^lxc\.rootfs\.path = dir:\/data\/root\nlxc\.hook\.pre-start = '\/data\/hook'$/m);
  });

  it('gives device rules to an unprivileged container that may create nodes', () => {
    const config = buildLxcConfig({ ...spec, intercepted: ['mknod'] }, host, places);
    assert.match(config, /^lxc\.cgroup2\.devices\.deny = a$/m);
    assert.match(config, /^lxc\.idmap = u 0 1000000 65536$/m);
  });

  it('allows a privileged container only the standard devices and its own', () => {
    const numbers = { isBlock: false, major: 188, minor: 0, mode: '0660', uid: 0, gid: 0 };
    const attachments = { usb: [{ kind: 'node', target: '/dev/ttyUSB0', ...numbers }] } as const;
    const config = buildLxcConfig({ ...spec, isPrivileged: true }, host, { ...places, attachments });
    assert.doesNotMatch(config, /idmap/);
    for (const version of ['lxc.cgroup', 'lxc.cgroup2']) {
      const rules = config.split('\n').filter((line) => line.startsWith(`${version}.devices.`));
      assert.equal(rules[0], `${version}.devices.deny = a`);
      assert(rules.includes(`${version}.devices.allow = c 188:0 rwm`));
      assert(!rules.some((rule) => /allow = (a|b .* r)/.test(rule)), rules.join());
    }
  });

  it('refuses a value that would write a second line', () => {
    const environment = { A: 'x\nlxc.hook.pre-start = /bin/sh' };
    assert.throws(
      () => buildLxcConfig({ ...spec, environment }, host, places),
      (error) => isHostError(error, 'NotSupported'),
    );
  });

  it('refuses a resource limit that the host cannot enforce', () => {
    assert.throws(
      () => buildLxcConfig(spec, { ...host, cgroups: {} }, places),
      /no memory cgroup controller/,
    );
  });

  it('names the AppArmor label', () => {
    const config = buildLxcConfig(spec, host, { ...places, appArmorLabel: 'muster-container-1//&:ns:' });
    assert.match(config, /^lxc.apparmor.profile = muster-container-1\/\/&:ns:$/m);
  });

  it('mounts the files of lxcfs, also from a path with a blank', () => {
    const lines = buildLxcConfig(spec, host, { ...places, lxcfs: '/my demo/lxcfs' }).split('\n');
    assert(
      lines.includes('lxc.mount.entry = /my\\040demo/lxcfs/proc/meminfo proc/meminfo none bind,optional 0 0'),
    );
  });
});
