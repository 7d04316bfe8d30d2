import assert from 'node:assert/strict';
import { chooseGroups, describeGroup } from '../../../src/cli/adopt/choose-groups.ts';
import { configBeforeAdoption, buildReversibleConfigChange } from '../../../src/cli/adopt/kept-config.ts';
import { findSourceDiskPath, readIdmapBase } from '../../../src/cli/adopt/find-source-disk-path.ts';
import { createNameMapper, parseMapFlags } from '../../../src/cli/adopt/names.ts';
import { planAdoption } from '../../../src/cli/adopt/plan-adoption.ts';
import { listHostWideSysctls, planHostAccess } from '../../../src/cli/adopt/plan-host-access.ts';
import type { Inventory, SourceProject } from '../../../src/cli/adopt/read-inventory.ts';
import { recoverAdoptedNames } from '../../../src/cli/adopt/recover-names.ts';
import type { LxdDevices, LxdInstance } from '../../../src/lxd/lxd-objects.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';

const server = { product: 'lxd', id: 'abc', name: 'n1', pid: 1, isClustered: true };
const bridge = {
  name: 'lxdbr0',
  type: 'bridge',
  config: { 'ipv4.address': '10.5.0.1/24' },
  memberConfigs: {},
};

function plan(project: Partial<SourceProject>, borrowsBridges = true) {
  const empty = {
    name: 'default',
    instances: [],
    profiles: [],
    volumes: [],
    networks: [bridge],
    acls: [],
    images: [],
  };
  const pools = [{ name: 'p', driver: 'dir', memberConfigs: {} }];
  const inventory: Inventory = {
    server,
    pools,
    groups: [],
    others: [],
    projects: [{ ...empty, ...project }],
  };
  return planAdoption({
    inventory,
    borrowsBridges,
    nameOf: createNameMapper(inventory, new Map(), borrowsBridges),
  });
}

function instance(name: string, devices: LxdDevices, location = 'n1'): LxdInstance {
  return {
    name,
    location,
    devices,
    expanded_devices: { root: { type: 'disk', path: '/', pool: 'p' }, ...devices },
  };
}

const using = (...volumes: string[]): LxdDevices =>
  Object.fromEntries(
    volumes.map((source) => [source, { type: 'disk', pool: 'p', source, path: `/${source}` }]),
  );
const volume = (name: string, location = 'n1') => ({ name, pool: 'p', location });

describe('cli: planning the adoption of LXD or Incus instances', () => {
  const nic = { eth0: { type: 'nic', network: 'lxdbr0' } };
  const handedOver = { ...bridge, config: buildReversibleConfigChange(bridge, { 'ipv4.address': 'none' }) };
  for (const [when, networks, borrows, name, spec] of [
    ['on the same host', [bridge], true, 'lxdbr0', /host-bridge/],
    ['after the bridge was handed over', [handedOver], true, 'muster-lxdbr0', /10\.5\.0\.1/],
    ['from another host', [bridge], false, 'lxdbr0', /10\.5\.0\.1/],
  ] as const) {
    it(`puts a NIC on ${name} ${when}`, () => {
      const [web] = plan({ networks, instances: [instance('web', nic)] }, borrows).instances;
      assert.equal(web?.object.spec.devices?.['eth0']?.nic?.network, name);
      assert.match(JSON.stringify(web.needs.find(({ old }) => old.kind === 'network')?.object), spec);
    });
  }

  it('gives each instance the volume of its own member', () => {
    const volumes = [volume('data'), volume('data', 'n2')];
    const { instances } = plan({
      volumes,
      instances: [instance('a', using('data')), instance('b', using('data'), 'n2')],
    });
    assert.deepEqual(
      instances.map(({ object }) => object.spec.devices?.['data']?.disk?.volume),
      ['data-n1', 'data-n2'],
    );
  });

  it('groups instances that a chain of volumes connects, on this host only', () => {
    const planned = plan({
      volumes: ['x', 'y', 'spare'].map((name) => volume(name)),
      instances: [
        instance('a', using('x')),
        instance('alone', {}),
        instance('b', using('y')),
        instance('c', using('x', 'y')),
        instance('far', {}, 'n2'),
      ],
    });
    assert.deepEqual(chooseGroups(planned, [], server).map(describeGroup), [
      'a, c, b',
      'alone',
      'volume spare',
    ]);
    assert.throws(() => chooseGroups(planned, ['a', 'b'], server), /name them all/);
    assert.throws(() => chooseGroups(planned, ['far'], server), /is on n2/);
  });

  it("selects only this host's instances, also if their volumes are shared by all hosts", () => {
    const planned = plan({
      volumes: [volume('x', ''), volume('y', '')],
      instances: [instance('a', using('x')), instance('b', using('y'), 'n2')],
    });
    assert.deepEqual(chooseGroups(planned, [], server).map(describeGroup), ['a']);
  });

  it('grants an instance exactly the host access that it and its profiles had', () => {
    const profiles = [{ name: 'docker', config: { 'security.nesting': 'true' } }];
    const own = {
      ...instance('a', { src: { type: 'disk', source: '/srv/src/', path: '/src' } }),
      profiles: ['docker'],
    };
    assert.deepEqual(plan({ profiles, instances: [own, instance('b', {})] }).instances.map(planHostAccess), [
      { instances: ['default/a'], paths: ['/srv/src'], nesting: true },
      undefined,
    ]);
  });

  it('plans the grants for kernel settings, also from the saved config of a disabled source instance', () => {
    const config = {
      'linux.kernel_modules': 'adopted-by-muster',
      'user.muster.kept': JSON.stringify({ config: { 'linux.kernel_modules': 'overlay' } }),
      'linux.sysctl.vm.swappiness': '1',
      'raw.idmap': 'uid 1000 1000',
      'raw.lxc': 'lxc.cap.drop=',
    };
    assert.deepEqual(plan({ instances: [{ ...instance('a', {}), config }] }).instances.map(planHostAccess), [
      {
        instances: ['default/a'],
        kernelModules: ['overlay'],
        uids: ['1000'],
        rawLxc: true,
      },
    ]);
  });

  it('grants a host-wide sysctl only if the source instance was privileged', () => {
    const sysctls = { 'linux.sysctl.vm.swappiness': '1', 'linux.sysctl.net.ipv4.ip_forward': '1' };
    const { instances } = plan({
      instances: [
        { ...instance('a', {}), config: sysctls },
        { ...instance('b', {}), config: { ...sysctls, 'security.privileged': 'true' } },
      ],
    });
    assert.deepEqual(instances.map(listHostWideSysctls), [['vm.swappiness'], []]);
    assert.deepEqual(instances.map(planHostAccess), [
      undefined,
      { instances: ['default/b'], sysctls: ['vm.swappiness'], privileged: true },
    ]);
  });

  it('trusts no setting that a tenant could not have set in the old daemon', () => {
    const config = {
      'user.muster.kept': JSON.stringify({
        config: { 'security.privileged': 'true', 'linux.kernel_modules': 'dummy' },
      }),
    };
    const own = { ...instance('a', { src: { type: 'disk', source: '/share/link', path: '/src' } }), config };
    const { instances } = plan({
      config: { 'restricted.devices.disk.paths': '/home, /share/' },
      instances: [own],
    });
    assert.deepEqual(instances.map(planHostAccess), [{ instances: ['default/a'], paths: ['/share'] }]);
  });

  it("trusts a tenant's annotations only for their own kind and namespace", async () => {
    const marked = (name: string, namespace: string, old: string) => ({
      metadata: { name, namespace, annotations: { 'muster.dev/old-name': old } },
    });
    const stored: Record<string, object[]> = {
      Profile: [marked('eve', 'eve', 'project/bank'), marked('zzz', 'bank', 'instance/bank/db')],
      Instance: [marked('mine', 'eve', 'instance/bank/db'), marked('front', 'bank', 'instance/bank/web')],
    };
    const list = ({ kind }: { kind: string }) => Promise.resolve({ items: stored[kind] ?? [] });
    const connection = { clusterApi: { list } as unknown as ClusterApi, signal: AbortSignal.abort() }; // it only lists
    const inventory = { server, pools: [], groups: [], others: [], projects: [] };
    assert.deepEqual(
      [...(await recoverAdoptedNames(connection, inventory, new Map()))],
      [['instance/bank/web', 'front']],
    );
  });

  it('locates the files of each disk', () => {
    const { instances, volumes } = plan({
      name: 'shop',
      volumes: [volume('v')],
      instances: [instance('a', {})],
    });
    assert.deepEqual(
      [...instances, ...volumes].flatMap((disk) => [findSourceDiskPath(disk), findSourceDiskPath(disk, 's')]),
      [
        'storage-pools/p/containers/shop_a/rootfs',
        'storage-pools/p/containers-snapshots/shop_a/s/rootfs',
        'storage-pools/p/custom/shop_v',
        'storage-pools/p/custom-snapshots/shop_v/s',
      ],
    );
  });

  for (const [ranges, base] of [
    [[], 0],
    [
      [
        { Hostid: 1_000_000, Nsid: 0, Maprange: 1 },
        { Hostid: 1_000_000, Nsid: 0, Maprange: 1 },
      ],
      1_000_000,
    ],
    [
      [
        { Hostid: 1_000_000, Nsid: 0, Maprange: 1 },
        { Hostid: 1_000, Nsid: 1_000, Maprange: 1 },
      ],
      undefined,
    ],
  ] as const) {
    it(`reads ${JSON.stringify(ranges)} as the base ${base}`, () =>
      assert.equal(readIdmapBase({ config: { 'volatile.last_state.idmap': JSON.stringify(ranges) } }), base));
  }

  it('remembers the original value of a config key that it changes twice', () => {
    const change = (config: Record<string, string>, changes: Record<string, string>) => ({
      ...config,
      ...buildReversibleConfigChange({ config }, changes),
    });
    const config = change(change({ 'raw.qemu': '1' }, { 'raw.qemu': '2' }), {
      'raw.qemu': '3',
      'boot.autostart': 'false',
    });
    assert.deepEqual(configBeforeAdoption({ config }), { 'raw.qemu': '1' });
  });

  for (const [word, why] of [
    ['web=db', /KIND\/OLD=NEW/],
    ['instance/web=DB', /use "db"/],
  ] as const)
    it(`refuses --map ${word}`, () => assert.throws(() => parseMapFlags([word]), why));
});
