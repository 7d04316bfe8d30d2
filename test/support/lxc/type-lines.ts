import { split, type Section } from './command-lines.ts';

/** Types that need hardware, a kernel module or a server are only defined, and not used. `wire-$LAN` is a free interface. */
export const typeSections: readonly Section[] = [
  {
    name: 'types of networks',
    lines: split(String.raw`
      lxc launch box w1
      lxc network create $LAN ipv4.address=10.$OCTET.8.1/24 ipv6.address=none; lxc network attach $LAN w1 eth1 eth1
      lxc config device show w1; lxc exec w1 -- ls /sys/class/net/eth1/mtu
      lxc network detach $LAN w1; lxc network delete $LAN
      lxc network create $LAN --type macvlan parent=wire-$LAN --target n1; lxc network create $LAN --type macvlan
      lxc network attach $LAN w1 eth1 eth1; lxc config device show w1; lxc exec w1 -- ls /sys/class/net/eth1/mtu
      lxc network list -f csv | grep ^$LAN, | cut -d, -f2,3,7,8
      lxc network detach $LAN w1; lxc network delete $LAN
      lxc network create $LAN --type physical parent=wire-$LAN --target n1; lxc network create $LAN --type physical
      lxc network get $LAN parent --target n1; lxc network delete $LAN
      lxc network create $LAN --type sriov parent=wire-$LAN --target n1; lxc network delete $LAN
      lxc network create $LAN --type ovn network=nothing 2>/dev/null
      lxc network delete $LAN >/dev/null 2>&1; lxc delete --force w1`),
  },
  {
    name: 'types of pools',
    lines: ['dir', 'btrfs size=512MiB'].flatMap((words) =>
      split(String.raw`
          lxc storage create other ${words} --target n1; lxc storage create other ${words.replace(/ .*/, '')}
          lxc storage get other size --target n1; lxc storage show other | grep -E '^(driver|status)'
          lxc launch box k1 --storage other; lxc snapshot k1; lxc config device show k1; lxc delete --force k1
          lxc storage volume create other v1; lxc storage volume rename other v1 v2
          lxc storage volume copy other/v2 $POOL/v3; lxc storage volume delete $POOL v3
          lxc storage volume delete other v2; lxc storage delete other`),
    ),
  },
  {
    // Incus runs in a system without these drivers' tools, and LXD needs the kernel module even to define a ZFS pool.
    name: 'definitions of other pools',
    isLxdOnly: true,
    lines: ['ceph', 'cephfs', 'lvm'].map(
      (driver) => `lxc storage create other ${driver} --target n1 && lxc storage delete other`,
    ),
  },
  {
    name: 'types of devices',
    lines: [
      ...split(String.raw`
        lxc launch box d1; lxc profile create types
        mkdir -p shared; echo hello >shared/note; lxc config device add d1 one disk source=$PWD/shared path=/mnt; lxc exec d1 -- cat /mnt/note
        lxc config device add d1 two unix-char source=/dev/zero path=/dev/naught; lxc exec d1 -- stat -c '%F %t:%T' /dev/naught
        lxc config device add d1 three nic nictype=bridged parent=$NET name=eth3 2>/dev/null
        lxc config device add d1 four nic nictype=p2p name=eth4; lxc exec d1 -- ls /sys/class/net/eth4/mtu
        lxc config device add d1 five proxy listen=tcp:127.0.0.1:8$OCTET connect=tcp:127.0.0.1:80
        lxc exec d1 -- sh -c 'httpd -h /mnt >/dev/null 2>&1'; busybox wget -qO- http://127.0.0.1:8$OCTET/note
        lxc config device list d1 | sort; lxc delete --force d1`),
      ...split(`
        gpu pci=0000:01:00.0
        infiniband nictype=physical parent=ib0
        nic nictype=ipvlan parent=wire-$LAN
        nic nictype=macvlan parent=wire-$LAN
        nic nictype=physical parent=wire-$LAN
        nic nictype=routed parent=wire-$LAN
        nic nictype=sriov parent=wire-$LAN
        none
        pci address=0000:01:00.0
        tpm path=/dev/tpm0 pathrm=/dev/tpmrm0
        unix-block source=/dev/sdz required=false
        unix-hotplug vendorid=1234
        usb vendorid=1234 productid=5678`).map(
        (device) =>
          `lxc profile device add types one ${device}; lxc profile device show types; lxc profile device remove types one`,
      ),
      'lxc profile delete types',
    ],
  },
];
