/**
 * Shell lines that run in order against LXD and against Muster. `$POOL` and `$NET` are the default pool and bridge, and `$IMAGE`
 * is a file. A section cleans up after itself. Those marked quick need no running container.
 */
export interface Section {
  readonly name: string;
  readonly isQuick?: true;
  readonly isLxdOnly?: true;
  readonly lines: readonly string[];
}

export const split = (text: string): readonly string[] => text.trim().split(/\n\s*/);

export const importLine = 'lxc image import $IMAGE --alias box';

export const sections: readonly Section[] = [
  {
    name: 'profiles',
    isQuick: true,
    lines: split(String.raw`
      lxc profile create p1
      lxc profile create p1
      lxc profile set p1 limits.memory=256MiB limits.cpu=2 security.nesting=yes user.note='a b'
      lxc profile get p1 limits.memory
      lxc profile get p1 security.nesting
      lxc profile get p1 limits.processes
      printf '#cloud-config\ntimezone: UTC\n' | lxc profile set p1 user.user-data -
      lxc profile device add p1 root disk path=/ pool=$POOL
      lxc profile device set p1 root user.by=me
      lxc profile device list p1
      lxc profile device get p1 root pool
      lxc profile show p1
      lxc profile unset p1 limits.cpu
      lxc profile copy p1 p2
      lxc profile rename p2 p3
      lxc profile show p3
      printf 'description: edited\nconfig: {environment.A: "1"}\n' | lxc profile edit p3
      lxc profile show p3
      lxc profile list -f csv | grep ^p
      lxc profile device remove p1 root
      lxc profile show nothing
      lxc profile rename default other
      lxc profile delete default
      lxc profile delete p1
      lxc profile delete p3
      lxc profile delete p3`),
  },
  {
    name: 'config',
    isQuick: true,
    lines: split(String.raw`
      lxc init box c1 -c limits.memory=128MiB -c user.role=db
      lxc init box c1 2>/dev/null
      lxc list -c nstL -f csv
      lxc list c1 -c n,user.role,limits.memory
      lxc list user.role=db -c n -f csv
      lxc list user.role=web -c n -f csv
      lxc list status=stopped -c n -f csv
      lxc list '^c[0-9]$' -c nP -f compact
      lxc config get c1 limits.memory
      lxc config set c1 limits.cpu=1 boot.autostart=false environment.TZ=UTC
      lxc config set c1 user.text 'two words'
      lxc config unset c1 user.role
      lxc config unset c1 user.role
      lxc config show c1 | grep -v '^  \(image\|volatile\)\.'
      lxc config get c1 image.os
      lxc profile create extra; lxc profile set extra limits.processes=100 limits.cpu=2
      lxc profile add c1 extra
      lxc config get c1 limits.processes --expanded
      lxc config get c1 limits.cpu --expanded
      lxc profile delete extra
      lxc profile show extra
      lxc profile remove c1 extra
      lxc profile assign c1 default,extra
      lxc profile assign c1 default
      lxc profile delete extra
      lxc config device override c1 root user.a=b
      lxc config device show c1
      lxc config device add c1 gone none
      lxc config device list c1 | sort
      lxc config device remove c1 gone root
      lxc config show c1 | sed 's/^description:.*/description: edited/' | lxc config edit c1
      lxc list c1 -c nd -f csv
      lxc query /1.0/instances
      lxc query /1.0/containers
      lxc query -X PATCH -d '{"config": {"user.patched": "1"}}' /1.0/instances/c1; lxc config get c1 user.patched
      lxc query /1.0/instances/nothing
      lxc config show nothing
      lxc stop c1
      lxc delete c1
      lxc delete c1`),
  },
  {
    name: 'state',
    lines: split(String.raw`
      lxc launch box s1
      lxc list s1 -c nst -f csv
      lxc start s1
      lxc info s1 | grep -E '^(Name|Status|Type|Architecture|Location|PID):'
      lxc delete s1
      lxc rename s1 s2
      lxc pause s1
      lxc list s1 -c s -f csv
      lxc pause s1
      lxc start s1
      lxc list s1 -c s -f csv
      lxc restart s1 --force
      lxc config get s1 volatile.last_state.power
      for i in $(seq 100); do lxc list s1 -c 4 -f csv | grep eth0 && break; sleep 0.2; done
      lxc exec s1 -- poweroff -f >/dev/null 2>&1; for i in $(seq 100); do lxc list s1 -c s -f csv | grep STOPPED && break; sleep 0.2; done
      sleep 3; lxc list s1 -c s -f csv
      lxc start s1 && lxc exec s1 -- echo back
      lxc stop s1
      lxc restart s1
      lxc rename s1 s2
      lxc start --all
      lxc list -c ns -f csv
      lxc stop --all --force
      lxc config set s2 security.protection.delete=true; lxc delete s2 2>/dev/null
      lxc config unset s2 security.protection.delete; lxc delete s2
      lxc launch box e1 --ephemeral
      lxc list e1 -c nt -f csv
      lxc stop e1 --force; sleep 1; lxc list -c n -f csv
      lxc init box e3; lxc init box e3
      lxc delete e3
      lxc launch nothing e2 2>/dev/null`),
  },
  {
    name: 'exec and files',
    lines: split(String.raw`
      lxc launch box x1 -c environment.COLOR=blue
      lxc exec x1 -- echo hello
      lxc exec x1 -- sh -c 'exit 7'
      lxc exec x1 -- sh -c 'echo out; echo err >&2' 2>&1 >/dev/null
      echo piped | lxc exec x1 -- cat
      lxc exec x1 -- sh -c 'echo $COLOR $HOME $USER $LANG; pwd'
      lxc exec x1 --env A=b --cwd /tmp --user 33 --group 44 -- sh -c 'echo $A; pwd; id -u; id -g'
      lxc exec x1 -- hostname
      lxc exec x1 -- no-such-program 2>/dev/null
      head -c 3000000 /dev/zero | lxc exec x1 -- sha256sum
      lxc exec nothing -- true
      echo content > f; chmod 640 f; lxc file push f x1/root/f
      lxc exec x1 -- stat -c '%a %u %g %s' /root/f
      lxc file pull x1/root/f -
      lxc file push f x1/root/g --uid 5 --gid 6 --mode 600; lxc exec x1 -- stat -c '%a %u %g' /root/g
      lxc file push -p f x1/a/b/f; lxc exec x1 -- find /a
      mkdir -p tree/sub; echo 1 > tree/sub/one; ln -sf sub/one tree/link; lxc file push -r tree x1/root/
      lxc exec x1 -- sh -c 'find /root/tree | sort; readlink /root/tree/link'
      lxc file pull -r x1/root/tree back; find back | sort
      lxc file delete x1/root/f; lxc exec x1 -- ls /root
      lxc file pull x1/root/f - 2>/dev/null
      lxc stop x1 --force
      lxc exec x1 -- true
      lxc file pull x1/root/g -
      lxc delete x1`),
  },
  {
    name: 'snapshots and copies',
    lines: split(String.raw`
      lxc launch box o1 -c limits.memory=64MiB; lxc exec o1 -- sh -c 'echo one > /root/state'
      lxc snapshot o1
      lxc snapshot o1 named
      lxc snapshot o1 named 2>/dev/null
      lxc list o1 -c nS -f csv
      lxc query /1.0/instances/o1/snapshots | tr -d , | sort
      lxc exec o1 -- sh -c 'echo two > /root/state'; lxc restore o1 named; lxc exec o1 -- cat /root/state
      lxc restore o1 nothing 2>/dev/null
      lxc copy o1/named o2; lxc list o2 -c ns -f csv
      lxc config get o2 limits.memory
      lxc copy o1 o3 --instance-only -c user.copy=yes; lxc config get o3 user.copy
      lxc start o3; lxc exec o3 -- cat /root/state
      lxc copy o1 o4; lxc list o4 -c nS -f csv
      lxc config get o4 limits.memory; lxc restore o4 named; lxc file pull o4/root/state -
      lxc project create other; lxc profile show default | lxc profile edit default --project other
      lxc copy o2 o6 --target-project other; lxc list --project other -c ns -f csv
      lxc move o6 o7 --project other --target-project default; lxc list --all-projects ^o7 -c en -f csv
      lxc delete o7; lxc project delete other
      lxc rename o1/snap0 o1/first
      lxc delete o1/named
      lxc list o1 -c S -f csv
      lxc publish o2 --alias published
      lxc launch published o5; lxc exec o5 -- cat /root/state
      lxc delete --force o1 o2 o3 o4 o5
      lxc image delete published`),
  },
  {
    name: 'images',
    lines: split(String.raw`
      lxc image list box -c lfat -f csv
      lxc image alias create os/box/1 $(sha256sum $IMAGE | cut -c1-12)
      lxc image alias list -f csv | grep box | grep -v busybox | sort
      lxc image alias rename os/box/1 other
      lxc image info other | grep -E '^(Fingerprint|Architecture|Type|Public):'
      lxc image alias delete other
      lxc image info other 2>/dev/null
      lxc image get-property box os`),
  },
  {
    name: 'projects, networks and storage',
    lines: split(String.raw`
      lxc project create blue
      lxc project create blue 2>/dev/null
      lxc profile list --project blue -f csv | cut -d, -f1
      lxc list --project blue -f csv
      lxc project set blue user.team=a; lxc project get blue user.team
      lxc project delete blue
      lxc project delete default 2>/dev/null
      lxc network create $LAN ipv4.address=10.$OCTET.9.1/24 ipv6.address=none
      lxc network get $LAN ipv6.address
      lxc network set $LAN dns.domain=example user.a=b; lxc network get $LAN dns.domain
      lxc network list -f csv | grep ^$LAN | cut -d, -f2,3,5,8
      lxc network delete $LAN
      lxc network show nothing
      lxc storage list -f csv | grep ^$POOL, | cut -d, -f2
      lxc storage volume create $POOL v1
      lxc storage volume set $POOL v1 snapshots.expiry=1d; lxc storage volume get $POOL v1 snapshots.expiry
      lxc launch box u1; lxc storage volume attach $POOL v1 u1 /data; lxc exec u1 -- touch /data/x
      lxc config device show u1
      lxc storage volume delete $POOL v1 2>/dev/null
      lxc storage volume snapshot $POOL v1 s0
      lxc storage volume list $POOL -f csv | grep ^custom | cut -d, -f1,2,4 | sort
      lxc storage volume detach $POOL v1 u1; lxc delete --force u1
      lxc storage volume delete $POOL v1
      lxc storage show nothing`),
  },
  {
    name: 'workflows',
    lines: split(String.raw`
      lxc profile create Mixed_Case; lxc init box BuildHost -p default -p Mixed_Case -c environment.STAGE=old
      lxc snapshot BuildHost before_Upgrade; lxc config set BuildHost environment.STAGE=new
      lxc config show BuildHost/before_Upgrade | grep -E 'STAGE|Mixed'
      lxc rename BuildHost/before_Upgrade BuildHost/v1:good; lxc restore BuildHost v1:good
      lxc config get BuildHost environment.STAGE
      lxc info buildhost 2>/dev/null
      lxc start BuildHost; lxc exec BuildHost -- uname -n
      lxc config set BuildHost raw.lxc=lxc.nothing=1 2>/dev/null
      lxc publish BuildHost/v1:good --alias open --public --compression none >/dev/null; lxc image show open | grep ^public
      lxc delete --force BuildHost; lxc profile delete Mixed_Case
      lxc project create sharing -c features.images=false -c features.profiles=false
      lxc init open w1 --project sharing; lxc project set sharing limits.instances=0 2>/dev/null
      lxc delete w1 --project sharing; lxc project delete sharing; lxc image delete open
      lxc storage volume create $POOL my_data user.owner=me; lxc storage volume get $POOL my_data user.owner
      lxc storage volume export -q $POOL my_data data.tar.gz; lxc storage volume delete $POOL my_data
      lxc storage volume import -q $POOL data.tar.gz; lxc storage volume get $POOL my_data user.owner
      lxc storage volume delete $POOL my_data
      lxc network acl create Web-In; lxc network acl rule add Web-In ingress action=allow protocol=tcp source=192.0.2.1-192.0.2.9 source_port=1024-2048 destination_port=80
      lxc network acl show Web-In
      lxc network acl create 192.0.2.1 2>/dev/null
      lxc network acl delete Web-In`),
  },
  {
    name: 'cluster',
    lines: split(String.raw`
      lxc cluster list -f csv | grep -o 'ONLINE'
      lxc cluster show n1 | grep -E '^(server_name|status|failure_domain|architecture):'
      lxc cluster set n1 scheduler.instance=manual; lxc cluster get n1 scheduler.instance
      lxc cluster unset n1 scheduler.instance
      lxc cluster group create g1
      lxc cluster group assign n1 default,g1
      lxc cluster group list -f csv | cut -d, -f1,3
      lxc init box t1 --target @g1; lxc list t1 -c nL -f csv; lxc delete t1
      lxc init box t2 --target nobody 2>/dev/null
      lxc cluster group remove n1 g1
      lxc cluster group delete g1
      lxc config set images.auto_update_interval=12; lxc config get images.auto_update_interval
      lxc config unset images.auto_update_interval
      lxc info --target n1 | grep server_name
      lxc storage create slow dir source=/no/such/place --target n1; lxc storage create slow dir 2>/dev/null
      lxc storage show slow | grep ^status
      lxc storage unset slow source --target n1; lxc storage create slow dir
      lxc storage set slow rsync.bwlimit=100; lxc storage get slow rsync.bwlimit
      lxc storage unset slow rsync.bwlimit; lxc storage delete slow
      lxc operation list -f csv | grep -c RUNNING`),
  },
];
