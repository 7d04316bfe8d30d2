#!/bin/sh
# old-host.sh DIRECTORY LAB TREE DAEMON CGROUP...: runs the daemon until this script's input ends, or the daemon does.
# TREE is the Debian that it runs in, and empty for the machine's own. See old-daemon.ts.
set -eu

if [ $$ != 1 ]; then
  # With the first process of a namespace ends all that is in it, and then the mounts and their loop devices go.
  unshare --mount --pid --mount-proc --kill-child sh "$0" "$@" || true
  shift 4
  exec find "$@" -depth -type d -delete
fi

directory=$1 lab=$2 tree=$3 daemon=$4 temporary=${TMPDIR:-/tmp}
shift 4

# liblxc takes "init.scope" for the place of a host's first process, and makes the cgroups of containers beside it.
for cgroup; do
  for folder in "$cgroup" "$cgroup/init.scope"; do
    mkdir -p "$folder"
    for file in cpuset.cpus cpuset.mems; do [ ! -e "$folder/../$file" ] || cat "$folder/../$file" >"$folder/$file"; done
  done
  echo 0 >"$cgroup/init.scope/cgroup.procs"
done

# Copies of what other test hosts and musterd have mounted would keep their disks and networks alive.
findmnt -rno TARGET | grep -E "^(/run/netns|$temporary)/" | sort -r | while read -r point; do
  case $directory/ in "$point"/*) continue ;; esac
  case $point in "$lab"/n[0-9]/* | "$lab"/n[0-9][0-9]/*) ;; "$lab"/*) continue ;; esac
  umount -l "$point" || true
done

# The daemon finds interfaces in /sys, which has to be that of this network namespace.
mount -t tmpfs run /run
mkdir /run/cgroup
mount --rbind /sys/fs/cgroup /run/cgroup
umount -l /sys
mount -t sysfs sys /sys
mount --move /run/cgroup /sys/fs/cgroup

# By pivot_root: in a chroot the kernel makes no user namespace. The tree itself is never written.
if [ -n "$tree" ]; then
  mkdir /run/upper /run/work /run/root
  mount -t overlay -o "lowerdir=$tree,upperdir=/run/upper,workdir=/run/work" tree /run/root
  cd /run/root
  mkdir -p ".$temporary"
  for folder in /proc /sys /dev "$temporary"; do mount --rbind "$folder" ".$folder"; done
  mount -t tmpfs run run
  cp /etc/subuid /etc/subgid etc
  pivot_root . mnt
  cd /
  umount -l /mnt
fi

# In the background a command gets no input unless it is told which.
exec 3<&0
trap exit USR1
# With cgroup v1 a frozen process outlasts SIGKILL, and its namespace with it.
trap 'find "$@" -name freezer.state | while read -r state; do echo THAWED >"$state"; done' EXIT
{ read -r _ <&3 || kill -USR1 1; } &
"$daemon" 3<&- &
wait $!
