import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { useGuestMember } from '../support/guest/guest-member.ts';

// Each command takes many seconds under emulation, so the cases share one container.
const guest = useGuestHost();
const { run } = guest;
const { dataDir, muster, request } = useGuestMember(guest);
// lxc starts in a fiftieth of the time that muster needs.
const lxc = (line: string): string =>
  run(`HOME=/tmp LXD_DIR=${dataDir}/lxd /mnt/build/lxd/usr/bin/lxc ${line} </dev/null`);
const inside = (script: string): string => lxc(`exec web -- sh -ec '${script}'`);
// An attach command waits only three seconds for its effect.
const waitInside = (check: string): string =>
  inside(`for try in $(seq 120); do ${check} >/dev/null 2>&1 && exit; sleep 1; done; exit 1`);

describe('a member with the kernel modules of Debian', function () {
  this.bail(true);

  it('runs a container on LVM, and restores its snapshot', () => {
    lxc('storage create thin lvm size=1GiB volume.size=64MiB');
    lxc('launch busybox web --storage thin');
    assert.match(inside('echo before >/letter; cat /proc/mounts'), /^\/dev\/mapper\/muster_\S+ \/ ext4/m);
    lxc('snapshot web first');
    inside('rm /letter');
    lxc('restore web first');
    assert.equal(inside('cat /letter'), 'before\n');
  });

  it('writes a volume to an NFS server through the Linux client', () => {
    run(`modprobe -a fuse nfsd nfsv4; mount -t nfsd nfsd /proc/fs/nfsd; mkdir -m 777 /tmp/nas
      exportfs -o rw,fsid=0,no_subtree_check 127.0.0.1:/tmp/nas
      rpc.mountd -N 2 -N 3 >/dev/null 2>&1; rpc.nfsd -N 3 -U --lease-time 15 --grace-time 10 4`);
    muster('storage create nas nfs source=127.0.0.1:/ volume.size=16MiB');
    lxc('storage volume create nas data');
    lxc('storage volume attach nas data web /srv');
    waitInside('grep -q " /srv " /proc/mounts');
    inside('echo on the server >/srv/note; sync');
    assert.equal(
      run('debugfs -R "cat /rootfs/note" /tmp/nas/muster-*/*/disk 2>/dev/null'),
      'on the server\n',
    );
  });

  it('puts a NIC into the VLAN of its network, and into no other', () => {
    run(`modprobe -a 8021q macvlan
      ip netns add lan; ip link add wire0 up type veth peer name wire1 netns lan; ip -n lan link set wire1 up
      for id in 10 20; do
        ip -n lan link add link wire1 name v$id up type vlan id $id; ip -n lan addr add 10.7.$id.9/24 dev v$id
      done
      ip netns exec lan sh -c 'echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore'`);
    lxc('network create office --type macvlan parent=wire0 vlan=10');
    muster('network attach office web eth1');
    waitInside('ip link show eth1');
    const survey = `ip link set eth1 up
      for id in 10 20; do ip addr add 10.7.$id.5/24 dev eth1; ping -c1 -W3 10.7.$id.9 >/dev/null && echo yes || echo no; done`;
    assert.equal(inside(survey), 'yes\nno\n');
  });

  // A second musterd would double the time, so a namespace plays the other member. `gre-members.ts` has two real ones.
  it("carries an instance's packets through a GRE tunnel", async () => {
    run('modprobe ip_gre; ip addr add 192.0.2.1/24 dev wire0; ip -n lan addr add 192.0.2.2/24 dev wire1');
    const create = (kind: string, name: string, spec: object) =>
      request('POST', `${kind.toLowerCase()}s`, {
        apiVersion: 'muster.dev/v1alpha1',
        kind,
        metadata: { name },
        spec,
      });
    await create('Member', 'n2', { address: '192.0.2.2:8443' });
    await create('Network', 'fabric', {
      type: 'bridge',
      bridge: { mode: 'gre' },
      ipv4: { address: '10.8.0.1/24' },
      members: [{ name: 'n1', tunnelAddress: '192.0.2.1' }],
    });
    lxc('config device add web eth2 nic network=fabric name=eth2 ipv4.address=10.8.0.5');
    waitInside('ip link show eth2');
    const key =
      /okey (\S+)/.exec(run('ip -d link show type gretap'))?.[1] ?? assert.fail('there is no tunnel');
    run(`ip -n lan link add far up type gretap local 192.0.2.2 remote 192.0.2.1 key ${key}
      ip -n lan addr add 10.8.0.9/24 dev far`);
    inside('ip link set eth2 up; ip addr replace 10.8.0.5/24 dev eth2; ping -c1 -w30 -s1430 10.8.0.9');
  });
});
