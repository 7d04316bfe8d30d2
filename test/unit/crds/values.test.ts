import assert from 'node:assert/strict';

import type { JsonObject } from '../../../src/base/json-object.ts';
import { compileKindSchema } from '../../../src/apiserver/schema/kind-schema.ts';
import { readDefinitions } from '../../support/kinds.ts';

interface Case {
  readonly spec: JsonObject;
  /** The fields that are refused; none where the object is fine. */
  readonly refused?: readonly string[];
  readonly name?: string;
}

const disk = { path: '/', pool: 'local' };
const nic = { network: 'musterbr0' };
const source = { file: 'busybox.tar.xz', member: 'n1' };

const cases: Record<string, readonly Case[]> = {
  Cluster: [
    { spec: {} },
    { spec: { maxVoters: 5, maxStandby: 0, offlineThresholdSeconds: 11, imagesMinimalReplica: -1 } },
    { spec: { joinTokenExpiry: '' } },
    { spec: { joinTokenExpiry: '1d 3H' } },
    { spec: {}, name: 'other', refused: ['metadata.name'] },
    { spec: { maxVoters: 4 }, refused: ['spec.maxVoters'] },
    { spec: { maxVoters: 1 }, refused: ['spec.maxVoters'] },
    { spec: { maxStandby: 6 }, refused: ['spec.maxStandby'] },
    { spec: { maxStandby: -1 }, refused: ['spec.maxStandby'] },
    { spec: { healingThresholdSeconds: 0 } },
    { spec: { healingThresholdSeconds: 30 } },
    { spec: { healingThresholdSeconds: -1 }, refused: ['spec.healingThresholdSeconds'] },
    { spec: { offlineThresholdSeconds: 10 }, refused: ['spec.offlineThresholdSeconds'] },
    { spec: { imagesMinimalReplica: 0 }, refused: ['spec.imagesMinimalReplica'] },
    { spec: { imagesMinimalReplica: -2 }, refused: ['spec.imagesMinimalReplica'] },
    { spec: { joinTokenExpiry: '3h' }, refused: ['spec.joinTokenExpiry'] },
    { spec: { joinTokenExpiry: '1d 2d' }, refused: ['spec.joinTokenExpiry'] },
    { spec: { offlineThresholdSeconds: '20' }, refused: ['spec.offlineThresholdSeconds'] },
  ],
  Member: [
    { spec: { address: '192.0.2.1:8443' } },
    { spec: { address: '[2001:db8::1]:8443' } },
    { spec: { address: 'n1.example.org:8443', groups: ['default', 'gpu'], scheduling: 'group' } },
    { spec: { address: 'n1:8443', roles: ['control-plane'] } },
    { spec: { address: 'n1:8443', roles: ['event-hub'], config: { 'user.rack': '7' } } },
    { spec: { address: 'n1:8443', roles: ['ovn-chassis'] } },
    { spec: { address: 'n1:8443', config: { rack: '7' } }, refused: ['spec.config.rack'] },
    { spec: { address: 'n1:8443', roles: ['database-voter'] }, refused: ['spec.roles[0]'] },
    {
      spec: { address: 'n1:8443', roles: ['control-plane', 'control-plane'] },
      refused: ['spec.roles[1]'],
    },
    { spec: { address: 'n1' }, refused: ['spec.address'] },
    { spec: { address: 'n1:8443', groups: [] }, refused: ['spec.groups'] },
    { spec: { address: 'n1:8443', failureDomain: '' }, refused: ['spec.failureDomain'] },
    { spec: { address: 'n1:8443', scheduling: 'none' }, refused: ['spec.scheduling'] },
    { spec: {}, refused: ['spec.address'] },
  ],
  ClusterGroup: [{ spec: {} }, { spec: { description: 'with a GPU' } }],
  Identity: [
    { spec: {} },
    { spec: { groups: ['developers', 'system:masters'], description: 'on call' } },
    { spec: { groups: [''] }, refused: ['spec.groups[0]'] },
  ],
  PlacementGroup: [
    { spec: { policy: 'spread', rigor: 'strict' } },
    { spec: { policy: 'compact' }, refused: ['spec.rigor'] },
    { spec: { policy: 'pack', rigor: 'loose' }, refused: ['spec.policy', 'spec.rigor'] },
  ],
  ClusterLink: [
    { spec: {} },
    { spec: { groups: ['backup'], tokenExpiry: '3H', config: { 'user.site': 'b' } } },
    { spec: { type: 'unidirectional', tokenSecret: 'from-b' } },
    { spec: { type: 'public', addresses: ['198.51.100.7:8443'] } },
    { spec: { type: 'unidirectional', preSharedKeySecret: 'psk', addresses: ['198.51.100.7:8443'] } },
    { spec: { type: 'unidirectional', preSharedKeySecret: 'psk' }, refused: ['spec'] },
    { spec: { preSharedKeySecret: 'psk', tokenSecret: 'from-b' }, refused: ['spec'] },
    { spec: { preSharedKeySecret: 'psk', tokenExpiry: '3H' }, refused: ['spec'] },
    { spec: { type: 'mutual' }, refused: ['spec.type'] },
    { spec: { type: 'public' }, refused: ['spec'] },
    { spec: { type: 'unidirectional' }, refused: ['spec'] },
    { spec: { type: 'unidirectional', tokenSecret: 'from-b', groups: ['backup'] }, refused: ['spec'] },
    { spec: { type: 'inbound', tokenSecret: 'from-b' }, refused: ['spec'] },
    { spec: { fingerprint: 'a'.repeat(64) }, refused: ['spec'] },
    { spec: { groups: ['system:masters'] }, refused: ['spec.groups'] },
    { spec: { config: { 'volatile.addresses': 'b:8443' } }, refused: ['spec.config.volatile.addresses'] },
    { spec: {}, name: 'site.b', refused: ['metadata.name'] },
  ],
  Instance: [
    { spec: { image: 'busybox' } },
    { spec: { image: 'busybox', profiles: [], resources: { cpus: 2, memory: '512MiB' } } },
    { spec: { image: 'busybox', devices: { root: { type: 'disk', disk } } } },
    { spec: { image: 'busybox', devices: { root: { type: 'disk', disk: { ...disk, size: '5GiB' } } } } },
    {
      spec: { image: 'busybox', devices: { data: { type: 'disk', disk: { path: '/srv', volume: 'data' } } } },
    },
    {
      spec: {
        image: 'busybox',
        devices: { data: { type: 'disk', disk: { path: '/srv', volume: 'data', source: '/srv' } } },
      },
      refused: ['spec.devices[data].disk'],
    },
    { spec: { image: 'busybox', security: { privileged: false } } },
    { spec: { image: 'busybox', security: { privileged: true } } },
    { spec: { image: 'busybox', frozen: true, security: { protectedFromDeletion: true } } },
    { spec: { image: 'busybox', resources: { cpuSet: '0-3,7', cpuAllowance: '25ms/100ms', swap: '0' } } },
    {
      spec: { image: 'busybox', resources: { cpuAllowance: '50' } },
      refused: ['spec.resources.cpuAllowance'],
    },
    { spec: { image: 'busybox', resources: { cpuSet: '3-' } }, refused: ['spec.resources.cpuSet'] },
    { spec: { image: 'busybox', evacuation: 'live-migrate' } },
    { spec: { image: 'busybox', devices: { eth0: { type: 'none' } } } },
    { spec: { image: 'busybox', placement: { clusterGroup: 'gpu' }, evacuation: 'auto' } },
    {
      spec: {
        image: 'busybox',
        devices: { eth0: { type: 'nic', nic: { ...nic, hwaddr: '00:16:3e:00:00:01' } } },
      },
    },
    { spec: {}, refused: ['spec.image'] },
    { spec: { image: 'busybox' }, name: '1st', refused: ['metadata.name'] },
    { spec: { image: 'busybox' }, name: 'web.1', refused: ['metadata.name'] },
    { spec: { image: 'busybox', type: 'virtual-machine' } },
    { spec: { image: 'busybox', type: 'jail' }, refused: ['spec.type'] },
    { spec: { image: 'busybox', running: 'yes' }, refused: ['spec.running'] },
    { spec: { image: 'busybox', profiles: ['a', 'a'] }, refused: ['spec.profiles[1]'] },
    { spec: { image: 'busybox', resources: { cpus: 0 } }, refused: ['spec.resources.cpus'] },
    { spec: { image: 'busybox', resources: { memory: '1 GB' } }, refused: ['spec.resources.memory'] },
    { spec: { image: 'busybox', resources: { memory: '5gib' } }, refused: ['spec.resources.memory'] },
    { spec: { image: 'busybox', evacuation: 'flee' }, refused: ['spec.evacuation'] },
    { spec: { image: 'busybox', config: { 'user.port': 80 } }, refused: ['spec.config.user.port'] },
    { spec: { image: 'busybox', config: { 'environment.A': '1', 'user.a': '1\n2' } } },
    {
      spec: { image: 'busybox', config: { 'environment.A': '1\n2' } },
      refused: ['spec.config.environment.A'],
    },
    {
      spec: { image: 'busybox', config: { 'environment.1': '', 'limits.cpu': '1', 'raw.lxc': '' } },
      refused: ['spec.config.environment.1', 'spec.config.limits.cpu', 'spec.config.raw.lxc'],
    },
    {
      spec: { image: 'busybox', devices: { card: { type: 'infiniband' } } },
      refused: ['spec.devices.card.type'],
    },
    {
      spec: { image: 'busybox', devices: { root: { type: 'disk', disk: { path: '/srv', pool: 'local' } } } },
      refused: ['spec.devices[root].disk'],
    },
    {
      spec: { image: 'busybox', devices: { all: { type: 'disk', disk: { path: '/srv', source: '/srv' } } } },
    },
    {
      spec: { image: 'busybox', devices: { all: { type: 'disk', disk: { path: '/a', source: 'tmpfs:' } } } },
      refused: ['spec.devices[all].disk'],
    },
    {
      spec: { image: 'busybox', devices: { eth0: { type: 'nic', nic: { ...nic, ipv4Address: '10.0.0' } } } },
      refused: ['spec.devices.eth0.nic.ipv4Address'],
    },
    {
      // The lowest bit of the first byte would make it a multicast address.
      spec: {
        image: 'busybox',
        devices: { eth0: { type: 'nic', nic: { ...nic, hwaddr: '01:16:3e:00:00:01' } } },
      },
      refused: ['spec.devices.eth0.nic.hwaddr'],
    },
  ],
  Profile: [
    { spec: {} },
    { spec: { resources: { memory: '1.5Gi' }, devices: { eth0: { type: 'nic', nic } } } },
    { spec: { devices: { eth0: { nic } } }, refused: ['spec.devices.eth0.type'] },
  ],
  Image: [
    { spec: { source } },
    { spec: { source, digest: `sha256:${'0'.repeat(64)}`, type: 'container' } },
    { spec: { source, autoUpdate: true }, refused: ['spec.autoUpdate'] },
    { spec: { source, type: 'virtual-machine' } },
    { spec: { source, digest: 'sha256:1234' }, refused: ['spec.digest'] },
    { spec: { source: { ...source, file: '../secrets' } }, refused: ['spec.source.file'] },
    { spec: { source: { ...source, file: '.hidden' } }, refused: ['spec.source.file'] },
    { spec: { source: { file: 'a.tar' } }, refused: ['spec.source.member'] },
    { spec: { source: { file: 'a.tar' }, digest: `sha256:${'0'.repeat(64)}` } },
    { spec: { source: { member: 'n1' } }, refused: ['spec.source.member'] },
    { spec: { source: { remote: 'images', alias: 'debian/13' } } },
    { spec: { source: { snapshot: 'web.before' } } },
    { spec: { source: { snapshot: 'web.before', remote: 'images', alias: 'a' } }, refused: ['spec.source'] },
    { spec: { source: { remote: 'images' } }, refused: ['spec.source.alias'] },
    { spec: { source: { url: 'https://example.org/a.tar.xz' } } },
    { spec: { source: { url: 'https://ann:secret@example.org/a.tar.xz' } }, refused: ['spec.source.url'] },
    { spec: { source: { url: 'http://example.org/a.tar.xz' } }, refused: ['spec.digest'] },
    { spec: { source: { url: 'http://example.org/a.tar.xz' }, digest: `sha256:${'0'.repeat(64)}` } },
    { spec: { source: { ...source, url: 'https://example.org/a.tar.xz' } }, refused: ['spec.source'] },
    { spec: { source: {} }, refused: ['spec.source'] },
  ],
  ImageRemote: [
    { spec: { url: 'https://images.example.org' } },
    { spec: { url: 'http://10.0.0.1:8080/lxd', description: 'Ours' } },
    { spec: { url: 'file:///etc' }, refused: ['spec.url'] },
    { spec: {}, refused: ['spec.url'] },
  ],
  StorageVolume: [
    { spec: { pool: 'fast', size: '20GiB', member: 'n1' } },
    { spec: { size: '20GiB' }, refused: ['spec.pool'] },
    { spec: { pool: 'fast', size: 'much' }, refused: ['spec.size'] },
  ],
  Snapshot: [
    { spec: { of: { kind: 'Instance', name: 'web' }, expiresAt: '2027-01-31T12:00:00Z' } },
    { spec: { of: { kind: 'Instance', name: 'web' }, image: 'import-1' } },
    { spec: { of: { kind: 'Image', name: 'web' } }, refused: ['spec.of.kind'] },
    { spec: {}, refused: ['spec.of'] },
  ],
  StoragePool: [
    { spec: { driver: 'dir' } },
    { spec: { driver: 'dir', members: [{ name: 'n1', source: '/srv/pool' }] } },
    { spec: { driver: 'dir', config: { 'user.owner': 'ann' } } },
    {
      spec: { driver: 'dir', config: { size: '10GiB', 'volume.size': '1GiB' } },
      refused: ['spec.config.size', 'spec.config.volume.size'],
    },
    { spec: { driver: 'btrfs', size: '10GiB', members: [{ name: 'n1', source: '/dev/sdb' }] } },
    {
      spec: {
        driver: 'lvm',
        takeOver: true,
        lvm: { thinPool: 'data' },
        members: [{ name: 'n1', source: 'vg0' }],
      },
    },
    { spec: { driver: 'dir', volumeSize: '1GiB' }, refused: ['spec.volumeSize'] },
    { spec: { driver: 'btrfs', lvm: {} }, refused: ['spec.lvm'] },
    { spec: { driver: 'btrfs', size: 'large' }, refused: ['spec.size'] },
    { spec: { driver: 'dir', size: '10GiB' }, refused: ['spec.size'] },
    { spec: { driver: 'linstor' }, refused: ['spec.driver'] },
    { spec: { driver: 'ext4' }, refused: ['spec.driver'] },
    {
      spec: { driver: 'dir', members: [{ name: 'n1' }, { name: 'n1' }] },
      refused: ['spec.members[1]'],
    },
    {
      spec: { driver: 'dir', members: [{ name: 'n1', source: 'srv' }] },
      refused: ['spec.members'],
    },
  ],
  Network: [
    { spec: { type: 'bridge' }, name: 'musterbr0' },
    { spec: { type: 'bridge', ipv4: { address: '10.5.0.1/24' }, ipv6: { address: 'fd42:5::1/64' } } },
    { spec: { type: 'bridge', ipv4: { address: 'none' }, ipv6: { address: 'auto' } } },
    { spec: { type: 'bridge', ipv4: { dhcpRanges: ['10.5.0.10-10.5.0.99'] } } },
    { spec: { type: 'macvlan', peers: ['lan'] }, refused: ['spec'] },
    { spec: { type: 'macvlan', members: [{ name: 'n1', tunnelAddress: '192.0.2.1' }] }, refused: ['spec'] },
    { spec: { type: 'bridge', grants: [{ instances: ['*'], vlans: ['10'] }] }, refused: ['spec'] },
    { spec: { type: 'bridge' }, name: 'a-name-of-16-let', refused: ['metadata.name'] },
    { spec: { type: 'ovn', ovn: { uplink: 'out' } } },
    { spec: { type: 'bridge', bridge: { mode: 'fan' } } },
    { spec: { type: 'bridge', ipv4: { nat: false, natAddress: '192.0.2.9' } }, refused: ['spec.ipv4'] },
    { spec: { type: 'bridge', bridge: { mode: 'geneve' } }, refused: ['spec.bridge.mode'] },
    { spec: { type: 'bridge', bridge: { mtu: 100 } }, refused: ['spec.bridge.mtu'] },
    { spec: { type: 'bridge', ipv4: { address: '10.5.0.1' } }, refused: ['spec.ipv4.address'] },
    { spec: { type: 'bridge', ipv4: { address: '10.5.0.300/24' } }, refused: ['spec.ipv4.address'] },
    { spec: { type: 'bridge', ipv6: { address: '10.5.0.1/24' } }, refused: ['spec.ipv6.address'] },
    { spec: { type: 'bridge', dns: { mode: 'magic' } }, refused: ['spec.dns.mode'] },
    {
      spec: { type: 'bridge', config: { 'tunnel.far.protocol': 'vxlan' } },
      refused: ['spec.config.tunnel.far.protocol'],
    },
    {
      spec: { type: 'bridge', members: [{ name: 'n1', parent: 'eth0' }] },
      refused: ['spec'],
    },
  ],
};

describe('crds: values', () => {
  for (const { kind } of readDefinitions()) {
    const schema = compileKindSchema(kind);
    for (const { spec, refused = [], name } of cases[kind.kind] ?? []) {
      const title = `${name === undefined ? '' : `${name} `}${JSON.stringify(spec)}`;
      it(`${kind.kind} ${refused.length === 0 ? 'takes' : 'refuses'} ${title}`, () => {
        const metadata = {
          name: name ?? (kind.kind === 'Cluster' ? 'cluster' : 'web-1'),
          ...(kind.namespaced ? { namespace: 'default' } : {}),
        };
        const object = {
          apiVersion: `${kind.group}/${kind.version}`,
          kind: kind.kind,
          metadata,
          spec: structuredClone(spec),
        };
        const causes = schema.validate(object);
        const fields = [...new Set(causes.map(({ field }) => field))].toSorted();
        assert.deepEqual(fields, refused.toSorted(), JSON.stringify(causes, null, 2));
      });
    }
  }

  it('lists the supported values for one that is known but unsupported', () => {
    const pool = readDefinitions().find(({ kind }) => kind.kind === 'StoragePool');
    assert.ok(pool !== undefined);
    const causes = compileKindSchema(pool.kind).validate({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StoragePool',
      metadata: { name: 'tank' },
      spec: { driver: 'linstor', config: { 'volume.size': '1GiB' } },
    });
    assert.deepEqual(causes, [
      {
        reason: 'FieldValueNotSupported',
        message:
          'Unsupported value: "linstor": not supported by this release; supported: "dir", "btrfs", "lvm", "zfs", "ceph", "cephfs", "nfs"',
        field: 'spec.driver',
      },
      {
        reason: 'FieldValueForbidden',
        message:
          'Forbidden: the config key "volume.size" is not supported by this release; keys begin with "user."',
        field: 'spec.config.volume.size',
      },
    ]);
  });

  it('accepts an NFS pool only with its export, and with options that keep its locks', () => {
    const { kind } = readDefinitions().find((one) => one.kind.kind === 'StoragePool') ?? assert.fail();
    const schema = compileKindSchema(kind);
    const listRefused = (spec: object) =>
      schema
        .validate({ metadata: { name: 'nas' }, spec: { driver: 'nfs', ...spec } })
        .map(({ field }) => field);
    const nfs = { server: 'fd00::1', path: '/tank/muster' };
    assert.deepEqual(
      listRefused({ nfs: { ...nfs, mountOptions: ['vers=4.1', 'nconnect=4'] }, volumeSize: '1GiB' }),
      [],
    );
    for (const [field, spec] of [
      ['nfs', {}],
      ['nfs', { driver: 'dir', nfs }],
      ['nfs.server', { nfs: { ...nfs, server: '-o' } }],
      ['nfs.path', { nfs: { ...nfs, path: '/tank/../etc' } }],
      ['members', { nfs, members: [{ name: 'n1', source: '/srv' }] }],
    ] as const)
      assert.deepEqual(listRefused(spec), [`spec.${field}`]);
    for (const option of ['vers=3', 'vers=4.0', 'nolock', 'local_lock=all', 'soft', 'port=1,soft'])
      assert.deepEqual(listRefused({ nfs: { ...nfs, mountOptions: [option] } }), [
        'spec.nfs.mountOptions[0]',
      ]);
  });

  it('suggests only supported values for a mistyped value', () => {
    const { kind } = readDefinitions().find((one) => one.kind.kind === 'StoragePool') ?? assert.fail();
    const [cause] = compileKindSchema(kind).validate({ metadata: { name: 'tank' }, spec: { driver: 'zsf' } });
    assert.match(cause?.message ?? '', /supported values: "dir", .*"nfs"$/);
  });
});
