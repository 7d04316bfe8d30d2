import assert from 'node:assert/strict';
import type { Instance, InstanceSpec } from '../../../../src/api/generated/instance.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import type { Profile } from '../../../../src/api/generated/profile.ts';
import type { StorageVolume } from '../../../../src/api/generated/storage-volume.ts';
import type { StoragePool } from '../../../../src/api/generated/storage-pool.ts';
import { systemClock } from '../../../../src/base/clock.ts';
import { buildSpec, planWithRestarts } from '../../../../src/hostagent/instance/plan-with-restarts.ts';
import { createRestartPolicy } from '../../../../src/hostagent/instance/start/restart-policy.ts';
import {
  resolveInstance,
  type InstanceReferenceLookup,
} from '../../../../src/hostagent/instance/spec/resolve-instance.ts';
import { findHostAccess } from '../../../../src/api/instance/host-access.ts';

const head = { apiVersion: 'muster.dev/v1alpha1' };
const created = { members: [{ name: 'm1', state: 'Created' as const }] };
const pool: StoragePool = {
  ...head,
  kind: 'StoragePool',
  metadata: { name: 'default' },
  spec: { driver: 'dir' },
  status: created,
};
const network: Network = {
  ...head,
  kind: 'Network',
  metadata: { name: 'muster0' },
  spec: { type: 'bridge', bridge: { mtu: 1_400 } },
  status: created,
};
const profile: Profile = {
  ...head,
  kind: 'Profile',
  metadata: { name: 'default', namespace: 'default' },
  spec: {
    config: { 'environment.A': 'profile', 'user.note': 'x' },
    devices: {
      root: { type: 'disk', disk: { path: '/', pool: 'default' } },
      eth0: { type: 'nic', nic: { network: 'muster0' } },
    },
  },
};

const volume: StorageVolume = {
  ...head,
  kind: 'StorageVolume',
  metadata: { name: 'data', namespace: 'default' },
  spec: { pool: 'default' },
  status: {
    path: '/pools/default/instances/volume_default_data_1/rootfs',
    conditions: [
      {
        type: 'Ready',
        status: 'True',
        reason: 'Made',
        message: '',
        lastTransitionTime: '2026-01-01T00:00:00Z',
      },
    ],
  },
};

function world(more: Partial<InstanceReferenceLookup> = {}): InstanceReferenceLookup {
  return {
    memberName: 'm1',
    getImage: () => undefined,
    getProfile: (name) => (name === 'default' ? profile : undefined),
    getPool: (name) => (name === 'default' ? pool : undefined),
    getPort: () => undefined,
    getNetwork: (name) => (name === 'muster0' ? network : undefined),
    getVolume: (name) => (name === 'data' ? volume : undefined),
    hostAccess: {
      ...findHostAccess(undefined, { name: '' }),
      paths: ['/srv'],
      nodes: ['/dev/null'],
      datasets: [],
      addresses: [],
      gpus: [],
      pci: [],
      usb: [],
      tpm: false,
      hugePages: false,
      nesting: false,
      privileged: false,
    },
    ...more,
  };
}

function instance(spec: Partial<InstanceSpec> = {}): Instance {
  const metadata = { name: 'web', namespace: 'default', uid: 'u1' };
  return { ...head, kind: 'Instance', metadata, spec: { image: 'busybox', ...spec } };
}

describe('hostagent/instance/spec/resolve-instance', () => {
  it('mounts a volume with the right ID mapping, and waits for one that does not exist yet', () => {
    const withVolume = (name: string) =>
      resolveInstance(
        instance({
          devices: { data: { type: 'disk', disk: { path: '/srv', volume: name, readOnly: true } } },
        }),
        world(),
      );
    const found = withVolume('data');
    assert(found.kind === 'resolved');
    const [disk] = found.parts.devices.filter(({ type }) => type === 'disk');
    assert.deepEqual(
      { ...disk?.spec, id: '' },
      {
        type: 'directory',
        id: '',
        path: '/srv',
        base: volume.status?.path,
        source: '.',
        isShifted: true,
        isReadOnly: true,
      },
    );
    const missing = withVolume('other');
    assert.equal(missing.kind === 'blocked' && missing.reason, 'VolumeNotReady');
  });

  it("applies the profiles, and the instance's own settings over them", () => {
    const eth0 = { type: 'nic', nic: { network: 'muster0', ipv4Address: '10.5.0.9' } } as const;
    const spec = {
      resources: { cpus: 2, memory: '64Mi' },
      config: { 'environment.A': 'own' },
      devices: { eth0 },
    };
    const resolution = resolveInstance(instance(spec), world());
    assert(resolution.kind === 'resolved');
    const { parts } = resolution;
    assert.deepEqual(parts.limits, { cpuCount: 2, memoryBytes: 67_108_864 });
    assert.deepEqual(parts.environment, { A: 'own' });
    const nic = parts.devices.find((device) => device.type === 'nic');
    assert.deepEqual([nic?.spec.name, nic?.spec.bridge, nic?.spec.mtu], ['eth0', 'muster0', 1_400]);
    const name = { name: 'web', namespace: 'default' };
    assert.deepEqual([nic?.host.name, nic?.host.ipv4Address], [name, '10.5.0.9']);
    assert.equal(nic?.spec.hwaddr, nic?.host.hwaddr);
  });

  const none = { type: 'none' } as const;
  const cases = [
    { name: 'a profile that is not there', spec: { profiles: ['default', 'gone'] }, want: 'ProfileNotFound' },
    { name: 'no root disk', spec: { devices: { root: none } }, want: 'NoRootDisk' },
    {
      name: 'a pool that this member does not have',
      world: { getPool: () => ({ ...pool, status: {} }) },
      want: 'PoolNotReady',
    },
    {
      name: 'what the cluster does not allow',
      spec: { devices: { all: { type: 'disk', disk: { path: '/all', source: '/srv2' } } } },
      want: 'NotAllowed',
    },
    { name: 'a network that is not there', world: { getNetwork: () => undefined }, want: 'NetworkNotReady' },
    ...(['v1', 'v2'] as const).map((cgroupVersion) => ({
      name: `what follows from an image that requires cgroup v2, on ${cgroupVersion}`,
      spec: {},
      world: {
        cgroupVersion,
        getImage: () => ({
          ...head,
          kind: 'Image' as const,
          metadata: { name: 'noble' },
          spec: { source: {} },
          status: { properties: { 'requirements.cgroup': 'v2' } },
        }),
      },
      want: cgroupVersion === 'v1' ? 'ImageRequirementNotMet' : 'resolved',
    })),
  ];
  for (const { name, spec = {}, world: more = {}, want } of cases) {
    it(`reports ${name}`, () => {
      const resolution = resolveInstance(instance(spec), world(more));
      assert.equal(resolution.kind === 'blocked' ? resolution.reason : 'resolved', want);
    });
  }

  it('resolves host disks and device nodes, parents before nested mounts', () => {
    const disk = (path: string, source: string) => ({ type: 'disk', disk: { path, source } }) as const;
    const devices = {
      eth0: none,
      inner: disk('/data/films', '/srv/films'),
      outer: disk('/data', '/srv'),
      null: { type: 'unix-char', unixDevice: { source: '/dev/null', path: '/dev/nothing' } },
    } as const;
    const resolution = resolveInstance(instance({ devices }), world());
    assert(resolution.kind === 'resolved', JSON.stringify(resolution));
    const found = resolution.parts.devices.map(({ spec }) => spec).filter((spec) => 'path' in spec);
    assert.deepEqual(
      found.map((spec) => [spec.path, spec.type === 'directory' ? [spec.base, spec.source] : spec.type]),
      [
        ['/data', ['/srv', '.']],
        ['/data/films', ['/srv', 'films']],
        ['/dev/nothing', 'node'],
      ],
    );
  });

  it('requires no network if the instance omits it', () => {
    const resolution = resolveInstance(
      instance({ devices: { eth0: none } }),
      world({ getNetwork: () => undefined }),
    );
    assert.deepEqual(resolution.kind === 'resolved' ? resolution.parts.devices : undefined, []);
  });
});

describe('hostagent/instance: a stateful stop', () => {
  const tied: InstanceSpec = { devices: { data: { type: 'disk', disk: { path: '/data', volume: 'data' } } } };
  const evacuated: Instance['status'] = { epoch: 1, evacuation: { from: 'm1', epoch: 1, hold: 'Save' } };

  function resolve(spec: InstanceSpec, status: Instance['status'] = {}) {
    const stored: Instance = {
      ...head,
      kind: 'Instance',
      metadata: { name: 'vm' },
      spec: { type: 'virtual-machine', ...spec },
      status,
    };
    const resolution = resolveInstance(stored, world());
    assert(resolution.kind === 'resolved');
    return { stored, resolution, parts: resolution.parts, hostName: 'default_vm', rootfs: '/' };
  }

  function keepsMemory(wanted: ReturnType<typeof resolve>, running = wanted): boolean {
    const observed = {
      name: 'default_vm',
      uid: '',
      epoch: 1,
      state: 'Running',
      isFrozen: false,
      runsWith: buildSpec(running),
    } as const;
    const deps = { clock: systemClock, restarts: createRestartPolicy() };
    const [first] = planWithRestarts(deps, { ...wanted, observed, plan: { steps: [] } }, '/').steps;
    assert(first?.action === 'define');
    return first.spec.keepsMemory === true;
  }

  it('turns a stateful stop into a shutdown if its refusal would block an evacuation', () => {
    assert.equal(keepsMemory(resolve(tied, evacuated)), false);
    assert.equal(keepsMemory(resolve({}, evacuated), resolve(tied)), false);
    assert.equal(resolve(tied, evacuated).parts.stopGraceMs, resolve({}).parts.stopGraceMs);
  });

  it('keeps a stateful stop if it is possible, or if no evacuation waits', () => {
    assert.equal(keepsMemory(resolve({}, evacuated)), true);
    assert.equal(keepsMemory(resolve({ ...tied, running: false, statefulStop: true })), true);
  });
});
