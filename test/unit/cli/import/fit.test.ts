import assert from 'node:assert/strict';
import type { Profile } from '../../../../src/api/generated/profile.ts';
import {
  adaptInstanceToCluster,
  type AdaptInstanceFlags,
  type ExistingClusterObjects,
} from '../../../../src/cli/import/adapt-instance-to-cluster.ts';
import { adaptImportedSnapshots } from '../../../../src/cli/import/adapt-imported-snapshots.ts';
import type { LxdInstance } from '../../../../src/lxd/lxd-objects.ts';

describe('an instance imported from another system', () => {
  const usual: Profile = {
    apiVersion: 'muster.dev/v1alpha1',
    kind: 'Profile',
    metadata: { name: 'default' },
    spec: {
      devices: {
        eth0: { type: 'nic', nic: { network: 'musterbr0' } },
        root: { type: 'disk', disk: { path: '/', pool: 'local' } },
      },
    },
  };
  const cluster: ExistingClusterObjects = {
    profiles: [usual],
    networks: ['musterbr0', 'lan'],
    pools: ['local', 'fast'],
    volumes: [],
  };
  const hwaddr = '00:16:3e:00:00:01';
  const eth0 = { type: 'nic', network: 'lxdbr0' };
  const root = { type: 'disk', path: '/', pool: 'tank' };
  const data = { type: 'disk', path: '/srv', pool: 'tank', source: 'data' };
  const fit = (instance: Partial<LxdInstance>, flags: Partial<AdaptInstanceFlags> = {}, here = cluster) =>
    adaptInstanceToCluster(
      {
        name: 'web',
        profiles: ['default'],
        config: { 'volatile.eth0.hwaddr': hwaddr },
        expanded_devices: { eth0, root },
        ...instance,
      },
      { config: [], device: [], profile: [], profiles: true, ...flags },
      here,
    );

  for (const [what, instance, flags, network] of [
    ['where the profile here says', {}, {}, 'musterbr0'],
    ['on a network of the same name', { expanded_devices: { eth0: { ...eth0, network: 'lan' } } }, {}, 'lan'],
    ['where --network says', { devices: { eth0 } }, { network: 'lan' }, 'lan'],
    ['where --device says', {}, { device: ['eth0,network=lan'] }, 'lan'],
  ] as const) {
    it(`has its NIC ${what}, with its MAC address`, () =>
      assert.deepEqual(fit(instance, flags).spec.devices?.['eth0']?.nic, { hwaddr, network }));
  }

  for (const [what, instance, flags, why] of [
    [
      'a profile',
      { profiles: ['gpu'] },
      {},
      /profile "gpu" does not exist here; available: default; choose others with --profile/,
    ],
    ['the network of a card of its own', { devices: { eth0 } }, {}, /network "lxdbr0".*--network/],
    ['the network that is asked for', {}, { network: 'wan' }, /network "wan"/],
    ['a pool, and no profile has one', {}, { profiles: false, network: 'lan' }, /pool "tank".*--storage/],
    ['a volume', { devices: { data } }, {}, /volume "data".*--device data,type=none/],
    ['a device that is to be changed', {}, { device: ['eth1,mtu=1400'] }, /--device "eth1,mtu=1400"/],
  ] as const) {
    it(`is refused with advice if it lacks ${what}`, () => assert.throws(() => fit(instance, flags), why));
  }

  it('keeps the size of its root disk in the pool of the profile, and reports it', () => {
    const { spec, notes } = fit({ devices: { root: { ...root, size: '5GiB' } } });
    assert.deepEqual(spec.devices?.['root']?.disk, { path: '/', pool: 'local', size: '5GiB' });
    assert(notes.includes('Its root disk was in pool tank, and is now in local'));
  });

  it('lists the settings from its original profiles, or inlines them if imported without profiles', () => {
    const instance = { expanded_config: { 'limits.cpu': '2' } };
    assert.match(String(fit(instance).notes), /Its original profiles set limits.cpu;/);
    const { spec } = fit(instance, { profiles: false, network: 'lan', storage: 'fast' });
    assert.deepEqual([spec.profiles, spec.resources], [[], { cpus: 2 }]);
  });

  it('omits the settings that flags remove', () => {
    const flags = { config: ['limits.cpu='], device: ['data,type=none'] };
    const { spec } = fit({ config: { 'limits.cpu': '2' }, devices: { data } }, flags);
    assert.deepEqual([spec.resources, spec.devices?.['data']], [undefined, { type: 'none' }]);
  });

  it('is not refused because of objects that the user may not read', () => {
    const hidden = { profiles: undefined, networks: undefined, pools: undefined, volumes: undefined };
    assert.deepEqual(fit({ profiles: ['gpu'], devices: { data, eth0, root } }, {}, hidden).spec.profiles, [
      'gpu',
    ]);
  });
});

describe('snapshots imported from another system', () => {
  const nowMs = Date.parse('2026-01-01T00:00:00Z');
  for (const [said, want] of [
    ['0001-01-01T00:00:00Z', undefined],
    ['2025-01-01T00:00:00Z', undefined],
    ['2027-01-01T01:00:00.5+01:00', '2027-01-01T00:00:00Z'],
    ['soon', undefined],
  ] as const) {
    it(`expire ${want ?? 'never'} for ${said}`, () =>
      assert.equal(
        adaptImportedSnapshots([{ name: 'a', expires_at: said }], nowMs).snapshots[0]?.expiresAt,
        want,
      ));
  }

  it('get distinct names if their translated names collide', () => {
    const { snapshots } = adaptImportedSnapshots([{ name: 'Old' }, { name: 'old' }], nowMs);
    assert.match(snapshots.map(({ name }) => name).join(), /^old-\w{4},old$/);
  });
});
