// What the packages ask of a host, besides the libraries that dpkg-shlibdeps finds.

/** What the helpers are compiled against. */
export const buildLibraries = [
  'libc6-dev',
  'libdqlite-dev',
  'libssl-dev',
  'libmnl-dev',
  'lxc-dev',
  'zlib1g-dev',
];

/** What every member calls. Not `lxc`: none of its programs is used, and it would start a bridge of its own with NAT. */
export const memberPrograms = [
  ...[
    'liblxc-common',
    'uidmap',
    'iproute2',
    'nftables',
    'dnsmasq-base',
    'dnsmasq-utils',
    'conntrack',
    'kmod',
  ],
  ...['rsync', 'tar', 'xz-utils', 'zstd', 'bzip2', 'squashfs-tools', 'e2fsprogs', 'mount', 'procps', 'attr'],
  ...['ca-certificates', 'passwd', 'restic'],
];

/** What a member does without, until somebody asks for it: lxcfs, btrfs, NFS, Git, images of registries, VMs. */
export function listRecommended(suite: string, architecture: string): readonly string[] {
  const general = [
    'apparmor',
    'lxcfs',
    'btrfs-progs',
    'nfs-common',
    'git',
    'skopeo',
    'umoci',
    'busybox-static',
    'openssh-sftp-server',
  ];
  if (architecture !== 'amd64') return general;
  // Debian 12 has virtiofsd within QEMU.
  const directories = suite === 'bookworm' ? [] : ['virtiofsd'];
  return [...general, 'qemu-system-x86', 'qemu-utils', 'ovmf', 'genisoimage', 'swtpm', ...directories];
}

export const suggested = [
  ...['muster-cloud', 'bash-completion', 'lvm2', 'thin-provisioning-tools', 'zfsutils-linux'],
  ...[
    'smartmontools',
    'keepalived',
    'frr',
    'knot',
    'fence-agents',
    'debootstrap',
    'wireguard-tools',
    'wireguard-go',
  ],
];

/** What `muster-cloud` brings. */
export const cloudPrograms = [
  ...['ceph-mon', 'ceph-mgr', 'ceph-osd', 'ceph-mds', 'ceph-common', 'ceph-fuse'],
  ...['qemu-block-extra', 'qemu-system-common', 'qemu-utils', 'bindfs'],
  ...['openvswitch-switch', 'ovn-host', 'ovn-central', 'btrfs-progs'],
];
