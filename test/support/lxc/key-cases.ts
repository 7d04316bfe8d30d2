// For each key of the tables, values of its field in the forms that Muster's own API takes.

export type KeyCases = Readonly<Record<string, readonly unknown[]>>;

const both = [true, false];
const sizes = ['512Mi', '1.5Gi', '600M', '600000K', '600000KB', '0.6G', '536870912', '512MiB'];
const expiries = ['1d', '1d  2d 3H '];
const schedules = ['@daily', '0  3 * * 7', '0 3 * * 5-7, @weekly', '*/10 * * jan mon-fri'];
const userData = ['#cloud-config\npackages: [a]\n', '#!/bin/sh\ntrue\n'];
const networkConfig = ['version: 2\n'];

export const instanceCases: KeyCases = {
  'boot.autorestart': ['Always', 'OnFailure', 'Never'],
  'boot.autostart': both,
  'boot.autostart.delay': [0, 3_600],
  'boot.autostart.priority': [-5, 5],
  'boot.host_shutdown_timeout': [0, 60],
  'boot.mode': both,
  'cloud-init.network-config': networkConfig,
  'cloud-init.user-data': userData,
  'cloud-init.vendor-data': userData,
  'cluster.evacuate': [
    'auto',
    'migrate',
    'live-migrate',
    'stop',
    'stateful-stop',
    'force-stop',
    'refresh-migrate',
  ],
  ephemeral: [false],
  'hardware.os': ['Windows'],
  'hardware.version': [2],
  'limits.cpu': [2, '1', '0-1,3'],
  'limits.cpu.allowance': ['50%', '25ms/100ms'],
  'limits.cpu.priority': [0, 10],
  'limits.memory': [...sizes, '50%'],
  'limits.memory.hugepages': both,
  'limits.memory.swap': ['0', '0Mi', '1.5Gi', 'unlimited'],
  'limits.processes': [100],
  'linux.kernel_modules': [['overlay', 'br_netfilter']],
  'linux.sysctl.*': [{ 'net.ipv4.ip_forward': '1' }],
  'migration.bandwidth': ['100Mbit'],
  'migration.max_pause_ms': [500],
  'migration.stateful': both,
  'oci.cwd': ['/srv'],
  'oci.entrypoint': [['sh', '-c', "echo 'a, b'"]],
  'oci.gid': ['44', 'video'],
  'oci.uid': ['33', 'www-data'],
  'raw.idmap': ['both 1000 1000\nuid 5-6 7-8'],
  'raw.lxc': ['lxc.cap.drop='],
  'security.csm': ['BIOS', 'UEFI'],
  'security.devlxd': both,
  'security.guestapi': both,
  'security.idmap.size': [131_072],
  'security.nesting': both,
  'security.privileged': both,
  'security.protection.delete': [false],
  'security.protection.start': both,
  'security.secureboot': both,
  'security.syscalls.intercept.mknod': both,
  'security.syscalls.intercept.setxattr': both,
  'snapshots.expiry': expiries,
  'snapshots.freeze_timeout': [60],
  'snapshots.schedule': [...schedules, '@startup'],
  'snapshots.schedule.stopped': both,
  'snapshots.schedule.volumes': both,
  'user.network-config': networkConfig,
  'user.user-data': userData,
  'user.vendor-data': userData,
};

const owner = { uid: 33, gid: 44, mode: '0640' };
const ids = { vendorId: '046d', productId: 'c52b' };
const port = { listen: 'tcp:127.0.0.1:8080', connect: 'tcp:127.0.0.1:80' };
const root = { path: '/', pool: 'local' };
const directory = { path: '/mnt', source: '/usr' };
const nic = { network: 'lan' };

/** The fields of devices, by their type. Each field that has a key must occur. */
export const deviceCases: Readonly<Record<string, readonly object[]>> = {
  disk: [
    ...sizes.map((size) => ({ ...root, size })),
    { ...root, bootPriority: 3, readLimit: '10Mi', writeLimit: '100iops' },
    { ...root, readLimit: '500K', writeLimit: '10M' },
    { ...directory, readOnly: true, required: false, shifted: true },
    { ...directory, recursive: true, propagation: 'rslave' },
    { path: '/data', volume: 'data' },
    { path: '/run', source: 'tmpfs:', size: '64Mi' },
  ],
  gpu: [{}, { pci: '0000:01:00.0' }, { ...ids, ...owner }],
  nic: [
    { ...nic, name: 'eth1', hwaddr: '02:00:00:00:00:01', hostName: 'vethone', mtu: 1_400 },
    { ...nic, ingressLimit: '100Mbit', egressLimit: '1Gbit', priority: 3, queueLength: 500 },
    { ...nic, ipv4Address: '10.199.0.9', ipv6Address: 'fd42:199::9' },
    { ...nic, ipv4Routes: ['192.0.2.0/28', '192.0.2.16/28'], ipv6Routes: ['2001:db8::/64'] },
    { ...nic, isolated: true, vlan: 10, taggedVlans: [20, 21] },
    { ...nic, acls: ['web'] },
  ],
  none: [{}],
  pci: [{ address: '0000:01:00.0' }],
  proxy: [
    { ...port, bind: 'instance' },
    { ...port, proxyProtocol: true },
    { listen: 'udp:192.0.2.1:53-54', connect: 'udp:0.0.0.0:53-54', nat: true },
    { listen: 'unix:/run/a.sock', connect: 'unix:@b', mode: '660' },
  ],
  tpm: [{}, { path: '/dev/tpm1', resourceManagerPath: '/dev/tpmrm1' }],
  'unix-block': [{ source: '/dev/sdz', path: '/dev/xvdz', required: false, ...owner }],
  'unix-char': [
    { source: '/dev/zero', path: '/dev/naught', required: false, ...owner },
    { source: '/dev/zfs', dataset: 'tank/blue' },
  ],
  usb: [
    { ...ids, ...owner, required: false },
    { ...ids, serial: 'A1' },
  ],
};

export const networkCases: KeyCases = {
  'bgp.ipv4.nexthop': ['192.0.2.1'],
  'bgp.ipv6.nexthop': ['2001:db8::1'],
  'bridge.driver': ['native'],
  'bridge.external_interfaces': [['wire0']],
  'bridge.hwaddr': ['02:00:00:00:00:02'],
  'bridge.mode': ['standard', 'vxlan', 'gre'],
  'bridge.mtu': [1_400],
  'bridge.tunnel.address': ['192.0.2.1'],
  'bridge.tunnel.id': [7],
  'bridge.tunnel.port': [4_790],
  description: ['a b'],
  'dns.domain': ['example.test'],
  'dns.mode': ['managed', 'none'],
  'dns.nameservers': [['192.0.2.53', '192.0.2.54']],
  'dns.search': [['a.test', 'b.test']],
  'ipv4.address': ['auto', 'none'],
  'ipv4.dhcp': [false],
  'ipv4.dhcp.expiry': [7_200],
  'ipv4.dhcp.ranges': [['10.199.1.10-10.199.1.20', '10.199.1.30-10.199.1.40']],
  'ipv4.gateway': ['192.0.2.1/24'],
  'ipv4.nat': both,
  'ipv4.nat.address': ['192.0.2.1'],
  'ipv4.ovn.ranges': [['192.0.2.10-192.0.2.20']],
  'ipv4.routing': [false],
  'ipv6.address': ['auto', 'none'],
  'ipv6.dhcp': [false],
  'ipv6.dhcp.stateful': [true],
  'ipv6.gateway': ['2001:db8::1/64'],
  'ipv6.nat': both,
  'ipv6.nat.address': ['2001:db8::1'],
  'ipv6.routing': [false],
  mtu: [1_400],
  namespaces: [['default']],
  network: ['lan'],
  parent: ['wire0'],
  peers: [['lan']],
  'raw.dnsmasq': ['dns-loop-detect'],
  'security.acls': [['default/web']],
  'security.acls.default.egress.action': ['Allow', 'Drop'],
  'security.acls.default.egress.logged': [true],
  'security.acls.default.ingress.action': ['Reject'],
  'security.acls.default.ingress.logged': [true],
  unfiltered_instances: [['default/a']],
  vlan: [10],
};

export const poolCases: KeyCases = {
  'btrfs.preallocate': [true],
  'ceph.cluster_name': ['/etc/ceph/absent.conf'],
  'ceph.osd.data_pool_name': ['data'],
  'ceph.osd.force_reuse': [true],
  'ceph.osd.pg_num': [32],
  'ceph.osd.pool_name': ['rbd'],
  'ceph.osd.pool_size': [2],
  'ceph.user.name': ['muster'],
  'cephfs.cluster_name': ['/etc/ceph/absent.conf'],
  'cephfs.path': [{ fileSystem: 'shared', path: '/a', configFile: '/etc/ceph/absent.conf' }],
  'cephfs.user.name': ['muster'],
  'lvm.thinpool_metadata_size': ['64Mi'],
  'lvm.thinpool_name': ['thin'],
  'lvm.use_thinpool': ['Thin', 'Thick'],
  'lvm.vg.force_reuse': [true],
  'nfs.export': [{ server: 'nas.test', path: '/a' }],
  'nfs.mount_options': [['nconnect=2']],
  'rsync.bwlimit': [100],
  size: ['512Mi', '0.6G'],
  'source.take_over': [true],
  'volume.size': ['1.5Gi'],
  'volume.zfs.block_mode': [true],
  'volume.zfs.blocksize': ['16KiB'],
  'zfs.pool_name': ['tank'],
};

export const volumeCases: KeyCases = {
  'security.shared': [false],
  size: sizes,
  'snapshots.expiry': expiries,
  'snapshots.schedule': schedules,
};

export const clusterCases: KeyCases = {
  'acme.agree_tos': [true],
  'acme.ca_url': ['https://127.0.0.1:1/directory'],
  'acme.dns.hook': ['hook'],
  'acme.dns.wait': [10],
  'acme.domain': [['a.test']],
  'acme.email': ['ops@a.test'],
  'acme.http.port': [8_080],
  'cluster.healing_threshold': [0],
  'cluster.images_minimal_replica': [-1, 2],
  'cluster.join_token_expiry': ['1d  1H'],
  'cluster.max_standby': [0, 5],
  'cluster.max_voters': [5],
  'cluster.offline_threshold': [30],
  'cluster.tunnel_encryption': ['none'],
  'cluster.wireguard_port': [51_821],
  'images.auto_update_interval': [0, 12],
  'images.remote_cache_expiry': [3],
};

const permissions = (isAllowed: boolean) =>
  Object.fromEntries(
    ['backups', 'hostPaths', 'interception', 'lowLevel', 'nesting', 'privileged', 'snapshots', 'targets'].map(
      (field) => [field, isAllowed],
    ),
  );
const counts = ['cpu', 'count/instances.muster.dev', 'muster.dev/containers', 'muster.dev/processes'];

/** A project's keys come from its ResourceQuota and its Restriction. */
export const projectCases: readonly { readonly hard: object; readonly restriction: object }[] = [
  {
    hard: { cpu: '1500m', memory: '1.5Gi', 'requests.storage': '1e10', 'muster.dev/virtual-machines': '0' },
    restriction: {
      ...permissions(true),
      devices: ['disk', 'gpu', 'nic', 'pci', 'proxy', 'unix-block', 'unix-char', 'usb'],
      clusterGroups: ['default'],
      networks: ['lan'],
    },
  },
  {
    hard: Object.fromEntries(counts.map((name) => [name, '1k'])),
    restriction: { ...permissions(false), devices: [] },
  },
];
