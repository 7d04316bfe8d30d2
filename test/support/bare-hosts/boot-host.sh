#!/bin/sh
# boot-host.sh DIRECTORY: the first process of a host, in its new namespaces. Mounts its root, and becomes systemd.
set -eu
directory=$1
. "$directory/settings"
cd "$directory"
mkdir -p upper work root
mount -t overlay -o "lowerdir=$layers,upperdir=$directory/upper,workdir=$directory/work" host root
cd root

if [ ! -d ../var ]; then
  echo "$name" >etc/hostname
  printf '127.0.0.1 localhost\n::1 localhost\n%s %s\n' "$address" "$name" >etc/hosts
  : >etc/resolv.conf
  tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
  rm -f var/lib/dbus/machine-id
  # What would change the kernel or the clock, which are the machine's; and what would wait for a mirror or a terminal.
  for unit in systemd-udevd.service systemd-udev-trigger.service systemd-sysctl.service systemd-binfmt.service \
    systemd-modules-load.service proc-sys-fs-binfmt_misc.automount systemd-journald-audit.socket systemd-pstore.service \
    sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount dev-hugepages.mount fstrim.timer \
    e2scrub_all.timer e2scrub_reap.service blk-availability.service lvm2-monitor.service nvmf-autoconnect.service \
    apt-daily.timer apt-daily-upgrade.timer console-getty.service; do
    ln -sf /dev/null "etc/systemd/system/$unit"
  done
  rm -rf ../var.new
  cp -a var ../var.new
  mv ../var.new ../var
fi
# Instances and databases want a file system that is no overlay.
mount --bind ../var var
mount --bind "$shared" mnt
mount -t tmpfs -o mode=755 run run

mount -t tmpfs -o mode=755 dev dev
mkdir -p dev/net dev/pts dev/disk/by-id
for node in null zero full random urandom tty fuse net/tun loop-control btrfs-control; do
  [ ! -e "/dev/$node" ] || cp -a "/dev/$node" "dev/$node"
done
chmod 666 dev/fuse dev/net/tun
# The kernel hands out loop devices by number, to all hosts from one row.
for loop in $(seq 0 127); do mknod -m 660 "dev/loop$loop" b 7 "$loop"; done
for disk in ../disk-*.device; do
  [ ! -e "$disk" ] || ln -s "../../$(basename "$(cat "$disk")")" "dev/disk/by-id/$name-$(basename "$disk" .device)"
done
mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 pts dev/pts
ln -s pts/ptmx dev/ptmx
touch dev/console
mount --bind ../console.log dev/console

# Only what belongs to the network namespace can be written. The kernel lets a container mount its own /proc and /sys only
# where whole ones are to be seen.
mkdir -p run/whole/proc run/whole/sys
mount -t proc proc run/whole/proc
mount -t sysfs sys run/whole/sys
mount -t proc proc proc
for part in sys sysrq-trigger; do [ ! -e proc/$part ] || mount --bind -o ro proc/$part proc/$part; done
mount --bind run/whole/proc/sys/net proc/sys/net
cat /proc/sys/kernel/random/uuid >run/whole/boot_id
mount --bind -o ro run/whole/boot_id proc/sys/kernel/random/boot_id
mount --bind -o ro run/whole/sys sys
mount --bind run/whole/sys/devices/virtual/net sys/devices/virtual/net

if [ "$(stat -f -c %T /sys/fs/cgroup)" = cgroup2fs ]; then
  mount --bind "$(cat ../cgroups)" sys/fs/cgroup
else
  mount -t tmpfs -o mode=755 cgroups sys/fs/cgroup
  while read -r cgroup; do
    hierarchy=$(echo "$cgroup" | cut -d/ -f2-5)
    mkdir "$hierarchy"
    mount --bind "$cgroup" "$hierarchy"
  done <../cgroups
  # Or systemd would mount the controllers that the machine has left alone, for all of the machine.
  mount -o remount,bind,ro sys/fs/cgroup
fi

# By pivot_root: in a chroot the kernel makes no user namespace.
pivot_root . media
cd /
umount -l /media
mount --make-rshared /
exec setpriv --bounding-set "$withheld" env -i container=bare-host \
  /lib/systemd/systemd SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 </dev/null >/dev/null 2>&1
