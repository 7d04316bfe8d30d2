import assert from 'node:assert/strict';
import type { InstanceDevice } from '../../../src/api/generated/instance.ts';
import { buildLaunchSpec, type LaunchOptions } from '../../../src/cli/instance/shared/launch-spec.ts';
import { configChangeFor, readConfigKey } from '../../../src/lxd/instance-settings.ts';
import { classifyProgress } from '../../../src/api/instance/instance-progress.ts';
import { buildCondition, buildInstance } from '../../support/build-objects.ts';

const ofProfiles: Readonly<Record<string, InstanceDevice>> = {
  root: { type: 'disk', disk: { path: '/', pool: 'local' } },
};

describe('cli: muster launch', () => {
  const cases: readonly (readonly [Partial<LaunchOptions>, object | RegExp])[] = [
    [{}, {}],
    [
      { config: ['limits.cpu=2', 'limits.memory=1GiB', 'user.a=b=c', 'environment.X=1'] },
      { resources: { cpus: 2, memory: '1Gi' }, config: { 'user.a': 'b=c', 'environment.X': '1' } },
    ],
    [{ config: ['limits.memory=128Mi'] }, { resources: { memory: '128Mi' } }],
    [{ config: ['limits.memory=1.5GB'] }, { resources: { memory: '1.5G' } }],
    [{ config: ['limits.cpu=two'] }, /^limits\.cpu: "two" is not a number, or a set/],
    [{ config: ['raw.seccomp=x'] }, /^an instance has no setting "raw\.seccomp"; available: limits\.cpu, /],
    [{ config: ['placement.group=web'] }, /is not supported; use the field spec\.placement/],
    [{ profile: ['a', 'b'] }, { profiles: ['a', 'b'] }],
    [{ profiles: false }, { profiles: [] }],
    [{ profiles: false, profile: ['a'] }, /cannot be used together/],
    [{ target: 'n2' }, { placement: { member: 'n2' } }],
    [{ target: '@gpu' }, { placement: { clusterGroup: 'gpu' } }],
    [
      { env: ['A=b=c'], args: ['-x'], config: ["oci.entrypoint=sh -c 'a b'", 'oci.uid=7'] },
      {
        config: { 'environment.A': 'b=c' },
        application: { command: ['sh', '-c', 'a b'], user: '7', args: ['-x'] },
      },
    ],
    [{ env: ['A'] }, /^"A" has no value/],
    [{ publish: ['80'] }, /^--publish "80": write /],
    [{ volume: ['data:/'] }, /^--volume "data:\/": write /],
    [{ publish: ['99999:80'] }, /ports up to 65535/],
    [{ volume: ['My_Data:/a', 'my.data:/b'] }, /My_Data and my\.data would all be the same volume/],
    [
      { volume: ['one:/x/y', 'two:/x-y'] },
      {
        devices: {
          'at-x-y': { type: 'disk', disk: { volume: 'one', path: '/x/y' } },
          'at-x-y-79a434': { type: 'disk', disk: { volume: 'two', path: '/x-y' } },
        },
      },
    ],
    [
      { device: ['d,type=disk,pool=local,source=data,path=/mnt'] },
      { devices: { d: { type: 'disk', disk: { volume: 'data', path: '/mnt' } } } },
    ],
    [{ vm: true }, { type: 'virtual-machine' }],
    [
      { device: ['root,pool=fast'] },
      { devices: { root: { type: 'disk', disk: { path: '/', pool: 'fast' } } } },
    ],
    [
      { config: ['snapshots.schedule=@daily', 'snapshots.expiry=7d'] },
      { snapshots: { schedule: '@daily', expiry: '7d' } },
    ],
    [{ start: false }, { running: false }],
    [
      { storage: 'fast', device: ['root,size=1GiB', 'root,limits.read=1MB'] },
      {
        devices: {
          root: { type: 'disk', disk: { path: '/', pool: 'fast', size: '1GiB', readLimit: '1MB' } },
        },
      },
    ],
    [
      { network: 'inner', device: ['eth0,mtu=1400'] },
      { devices: { eth0: { type: 'nic', nic: { network: 'inner', mtu: 1400 } } } },
    ],
    [
      { device: ['t,type=proxy,listen=tcp:0.0.0.0:80', 't,connect=tcp:127.0.0.1:80'] },
      { devices: { t: { type: 'proxy', proxy: { listen: 'tcp:0.0.0.0:80', connect: 'tcp:127.0.0.1:80' } } } },
    ],
    [
      { storage: 'fast', network: 'inner' },
      {
        devices: {
          eth0: { type: 'nic', nic: { network: 'inner' } },
          root: { type: 'disk', disk: { path: '/', pool: 'fast' } },
        },
      },
    ],
    [
      { device: ['eth1,type=nic,network=x,mtu=1400'] },
      { devices: { eth1: { type: 'nic', nic: { network: 'x', mtu: 1400 } } } },
    ],
    [
      { device: ['films,type=disk,source=/srv,path=/films,readonly=true'] },
      { devices: { films: { type: 'disk', disk: { source: '/srv', path: '/films', readOnly: true } } } },
    ],
    [
      { device: ['modem,type=unix-char,source=/dev/ttyS0,gid=20'] },
      { devices: { modem: { type: 'unix-char', unixDevice: { source: '/dev/ttyS0', gid: 20 } } } },
    ],
    [{ device: ['eth1,mtu=1400'] }, /the profiles have no such device/],
    [{ device: ['root,io.cache=1'] }, /^--device root: the key "io.cache" is not supported by this release/],
    [{ device: ['root'] }, /write a name and its settings/],
  ];
  for (const [requests, want] of cases) {
    it(JSON.stringify(requests), () => {
      const all = { config: [], device: [], profile: [], profiles: true, ...requests };
      const build = () => buildLaunchSpec('busybox', all, (name) => ofProfiles[name]);
      if (want instanceof RegExp) {
        assert.throws(build, (error: unknown) => error instanceof Error && want.test(error.message));
      } else assert.deepEqual(build(), { image: 'busybox', ...want });
    });
  }
});

describe('cli: muster config', () => {
  it('unsets keys, including those that map to fields', () => {
    const keys = ['limits.memory', 'user.a'].map((key) => [key, undefined] as const);
    assert.deepEqual(configChangeFor(new Map(keys)), {
      resources: { memory: null },
      config: { 'user.a': null },
    });
  });

  it('maps a CPU count and a CPU set to separate fields', () => {
    const change = (value: string) =>
      configChangeFor([
        ['limits.cpu', undefined],
        ['limits.cpu', value],
      ]);
    assert.deepEqual(change('4'), { resources: { cpus: 4, cpuSet: null } });
    assert.deepEqual(change('0-3,7'), { resources: { cpus: null, cpuSet: '0-3,7' } });
    assert.throws(() => change('many'), /is not a number, or a set such as 0-3,7/);
    const spec = { image: 'busybox', resources: { cpuSet: '0-3' } };
    assert.equal(readConfigKey(spec, 'limits.cpu'), '0-3');
  });

  it("reads only the instance's own settings", () => {
    const spec = { image: 'busybox', resources: { memory: '1Gi' }, config: { 'user.a': 'b' } };
    const keys = ['limits.memory', 'limits.cpu', 'user.a', 'user.b', 'security.nesting'];
    assert.deepEqual(
      keys.map((key) => readConfigKey(spec, key)),
      ['1Gi', '', 'b', '', ''],
    );
    assert.throws(
      () => readConfigKey(spec, 'nonsense'),
      /an instance has no setting "nonsense"; available: /,
    );
  });
});

describe('cli: waiting for an instance', () => {
  const ready = buildCondition('Ready');
  const stalled = { ...buildCondition('Stalled'), message: 'no such image' };
  const underway = { ...buildCondition('Reconciling'), message: 'takes effect soon' };
  const cases = [
    ['is there', 2, [ready], 'done'],
    ['is as it was before the change', 1, [ready], 'waiting for a controller'],
    ['runs on, and cannot change', 2, [ready, stalled], 'no such image'],
    ['runs on, and is being changed', 2, [ready, underway], 'takes effect soon'],
    ['has no conditions', 2, [], 'it has no status'],
  ] as const;
  for (const [what, observedGeneration, conditions, want] of cases) {
    it(what, () => {
      const instance = buildInstance('web', { status: { observedGeneration, conditions: [...conditions] } });
      const progress = classifyProgress({ ...instance, metadata: { ...instance.metadata, generation: 2 } });
      assert.equal(progress.kind === 'done' ? 'done' : progress.message, want);
    });
  }
});
