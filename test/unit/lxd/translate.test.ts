import assert from 'node:assert/strict';
import type { LxdConfigMap } from '../../../src/lxd/lxd-objects.ts';
import { mapName, mapNames } from '../../../src/lxd/map-name.ts';
import { translateAcl } from '../../../src/lxd/translate-acl.ts';
import { defaultNameMapper, translateDevices } from '../../../src/lxd/translate-devices.ts';
import { translateInstance } from '../../../src/lxd/translate-instance.ts';
import { translateNetwork } from '../../../src/lxd/translate-network.ts';
import { translatePool } from '../../../src/lxd/translate-pool.ts';

describe('cli: translating LXD objects', () => {
  for (const [kind, name, mapped] of [
    ['instance', 'a--b', /^a--b$/],
    ['volume', 'My_Data.1', /^my-data-1$/],
    ['volume', '2024', /^volume-2024$/],
    ['snapshot', '2024', /^2024$/],
    ['profile', '日本', /^profile-[0-9a-f]{4}$/],
    ['network', 'muster-bridge-of-the-shop', /^muster-bri-[0-9a-f]{4}$/],
  ] as const) {
    it(`names the ${kind} ${name}`, () => assert.match(mapName(kind, name), mapped));
  }

  it('maps no two names to one, and keeps valid names', () => {
    const mapped = mapNames('instance', ['Web', 'web', 'WEB']);
    assert.equal(mapped.get('web'), 'web');
    assert.equal(new Set(mapped.values()).size, 3);
  });

  it('keeps the supported settings of an instance, and names the rest', () => {
    const config = {
      'limits.cpu': '2',
      'limits.memory': '150%',
      'raw.lxc': 'lxc.cap.drop=',
      'raw.seccomp': 'x',
      constructor: 'x',
      'image.os': 'Debian',

      'cloud-init.user-data': 'new',
      'user.user-data': 'old',
      'user.team': 'blue',
      'volatile.eth0.hwaddr': '00:16:3E:00:00:01',
    };
    const expanded = {
      expanded_config: { 'snapshots.schedule': '@daily' },
      expanded_devices: { eth0: { type: 'nic', network: 'lan' } },
    };
    assert.deepEqual(translateInstance({ name: 'web', profiles: ['Small'], config, ...expanded }), {
      spec: {
        running: false,
        profiles: ['small'],
        resources: { cpus: 2 },
        cloudInit: { userData: 'new' },
        config: { 'user.team': 'blue' },
        raw: { lxc: 'lxc.cap.drop=' },
        devices: { eth0: { type: 'nic', nic: { hwaddr: '00:16:3e:00:00:01', network: 'lan' } } },
      },
      left: ['limits.memory=150%', 'raw.seccomp', 'constructor'],
    });
  });

  const devices: readonly (readonly [LxdConfigMap, object, ...string[]])[] = [
    [
      { type: 'disk', pool: 'p', source: 'V', path: '/v' },
      { type: 'disk', disk: { path: '/v', volume: 'v' } },
    ],
    [{ type: 'disk', source: 'ceph:a/b', path: '/v' }, { type: 'none' }, 'device d'],
    [{ type: 'infiniband' }, { type: 'none' }, 'device d'],
    [
      { type: 'unix-char', path: '/dev/kvm', major: '10' },
      { type: 'unix-char', unixDevice: { source: '/dev/kvm', path: '/dev/kvm' } },
      'device d: major',
    ],
    [
      { type: 'nic', nictype: 'macvlan', parent: 'e0', vlan: '5' },
      { type: 'nic', nic: { network: 'macvlan-e0-5' } },
    ],
  ];
  for (const [device, d, ...left] of devices) {
    it(`translates ${JSON.stringify(device)}`, () =>
      assert.deepEqual(translateDevices({ d: device }, defaultNameMapper), { spec: { d }, left }));
  }

  it('translates an ACL without allowing more traffic', () => {
    const ingress = [
      { action: 'allow', protocol: 'tcp', destination_port: '80,90-99', source: '10.0.0.1' },
      { action: 'allow', source: 'other-acl' },
      { action: 'drop', protocol: 'udp', source_port: '53', source: '@lan/peer' },
      { action: 'drop', state: 'disabled' },
    ];
    const { spec, left } = translateAcl({ name: 'web', ingress });
    assert.deepEqual(spec.ingress?.rules, [
      { action: 'Drop', ports: [{ protocol: 'UDP' }], sourcePorts: [{ port: 53 }] },
      {
        action: 'Allow',
        from: [{ ipBlock: { cidr: '10.0.0.1/32' } }],
        ports: [
          { protocol: 'TCP', port: 80 },
          { protocol: 'TCP', port: 90, endPort: 99 },
        ],
      },
    ]);
    assert.deepEqual(
      [spec.ingress.defaultAction, spec.egress?.defaultAction, left.length],
      ['Reject', 'Reject', 2],
    );
  });

  it("makes LXD's implicit bridge defaults explicit", () => {
    const bridge = {
      name: 'b',
      type: 'bridge',
      config: { 'ipv4.address': '10.5.0.1/24', 'ipv6.dhcp.ranges': 'x' },
      memberConfigs: {},
    };
    assert.deepEqual(translateNetwork(bridge, { nameOf: (_kind, name) => name }, 'lxd'), {
      spec: {
        type: 'bridge',
        dns: { domain: 'lxd' },
        ipv4: { address: '10.5.0.1/24', nat: false },
        ipv6: { address: 'none' },
      },
      left: ['ipv6.dhcp.ranges'],
    });
  });

  for (const [source, beside] of [
    ['/srv/btrfs/lxd', '/srv/btrfs/muster-p'],
    ['/var/lib/lxd/storage-pools/p', '/var/lib/muster-p'],
    ['/var/snap/lxd/common/lxd/storage-pools/p', '/var/lib/muster-p'],
    ['/var/lib/lxd/disks/p.img', undefined],
    ['/dev/sdb', undefined],
    ['0b1f-uuid', undefined],
  ] as const) {
    it(`never places the new pool inside LXD's pool at ${source}`, () => {
      const { spec } =
        translatePool({ name: 'p', driver: 'btrfs', memberConfigs: { n1: { source } } }, 'p', String) ??
        assert.fail();
      assert.equal(spec.members?.[0]?.source, beside);
    });
  }
});
