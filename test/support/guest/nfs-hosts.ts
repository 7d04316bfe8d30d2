import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { systemClock as clock } from '../../../src/base/clock.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import type { PoolRef, PoolSettings } from '../../../src/hostagent/storage/driver.ts';
import { createNfsDevices } from '../../../src/hostagent/storage/nfs/nfs-devices.ts';
import { createPoolFiles } from '../../../src/hostagent/storage/pool-files.ts';
import { startGanesha } from '../nfs/ganesha.ts';
import { uidOf, type GuestHost } from './guest-host.ts';

const server = '10.9.0.1';
const leaseSeconds = 15;
const members = ['m1', 'm2', 'm3'] as const;
type Member = (typeof members)[number];

/** Small file systems, so that a test can fill them. XFS can clone a file, and ext4 cannot. */
export const nfsExports = {
  'knfsd on XFS': { directory: '/tmp/knfsd/xfs', nfs: { server, path: '/xfs' } },
  'knfsd on ext4': { directory: '/tmp/knfsd/ext4', nfs: { server, path: '/ext4' } },
  'Ganesha with NFS 4.2': {
    directory: '/tmp/ganesha/exported',
    nfs: { server, path: '/export', mountOptions: ['port=12049', 'vers=4.2'] },
  },
  'Ganesha with NFS 4.1': {
    directory: '/tmp/ganesha/exported',
    nfs: { server, path: '/export', mountOptions: ['port=12049', 'vers=4.1'] },
  },
};

const networkScript = `
modprobe -a loop fuse veth bridge nfsd nfsv4 xfs
ip link add br0 type bridge; ip address add ${server}/24 dev br0; ip link set br0 up
for n in 1 2 3; do
  ip netns add m$n; ip link add m$n type veth peer eth0 netns m$n; ip link set m$n master br0 up
  ip -n m$n address add 10.9.0.1$n/24 dev eth0; ip -n m$n link set eth0 up; ip -n m$n link set lo up
done`;

const kernelServerScript = `
cd /tmp; mkdir -p knfsd/xfs knfsd/ext4 ganesha/exported
truncate -s 1G xfs.img ext4.img ganesha.img; mkfs.xfs -q xfs.img; mkfs.ext4 -q -m 0 ext4.img; mkfs.ext4 -q -m 0 ganesha.img
mount xfs.img knfsd/xfs; mount ext4.img knfsd/ext4; mount ganesha.img ganesha/exported; chmod 777 knfsd/*
mount -t nfsd nfsd /proc/fs/nfsd
exportfs -o ro,fsid=0,no_subtree_check 10.9.0.0/24:/tmp/knfsd
exportfs -o rw,fsid=1,no_subtree_check 10.9.0.0/24:/tmp/knfsd/xfs
exportfs -o rw,fsid=2,no_subtree_check 10.9.0.0/24:/tmp/knfsd/ext4
rpc.mountd -N 2 -N 3 >/dev/null 2>&1
rpc.nfsd -N 3 -U --lease-time ${leaseSeconds} --grace-time 10 4`;

/** Two NFS servers that squash root, and three members. Each is a client of its own, with its own network and host name. */
export function useNfsHosts(guest: GuestHost) {
  const hosts = new Map<Member, Awaited<ReturnType<typeof openMember>>>();

  async function openMember(member: Member) {
    const enter = [
      `--net=/run/netns/${member}`,
      'unshare',
      '--uts',
      'sh',
      '-c',
      'hostname "$0"; exec "$@"',
      member,
    ];
    const commands: CommandRunner = {
      run: (command, signal) =>
        guest.host.commands.run(
          command.program === 'mount.nfs4'
            ? { ...command, program: 'nsenter', args: [...enter, command.program, ...command.args] }
            : command,
          signal,
        ),
    };
    mkdirSync(`/tmp/${member}`);
    const host = await createHost({ commands, clock, dataDir: `/tmp/${member}` });
    const places = { directory: host.places.pools, mappingsDirectory: `${host.places.records}/nfs` };
    const devices = createNfsDevices({ ...places, files: createPoolFiles(commands) });
    return { host, devices, driver: host.storage.nfs ?? assert.fail('there is no driver nfs') };
  }

  before(async () => {
    guest.run(networkScript + kernelServerScript);
    await startGanesha({ directory: '/tmp/ganesha', address: server, port: 12049, leaseSeconds });
    for (const member of members) hosts.set(member, await openMember(member));
  });

  /** Returns a pool as each member sees it. */
  return (name: string, nfs: PoolSettings['nfs']) =>
    (member: Member = 'm1') => {
      const pool: PoolRef = {
        name,
        uid: uidOf(name),
        source: name,
        member,
        settings: { volumeSize: '64MiB', nfs },
      };
      return {
        ...(hosts.get(member) ?? assert.fail('the members have not started')),
        pool,
        image: guest.smallImage,
      };
    };
}
