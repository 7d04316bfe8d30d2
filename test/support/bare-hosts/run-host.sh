#!/bin/sh
# run-host.sh DIRECTORY: the hardware of a host. Gives it cables and cgroups, boots it, boots it again when it reboots, and
# takes all that away when it has ended. DIRECTORY/settings says what it has; see bare-hosts.ts.
set -eu
directory=$1
. "$directory/settings"

# Where this machine's limits apply, as far as that can be: with version 2 only the root has both processes and children.
list_cgroups() {
  findmnt -rn -t cgroup,cgroup2 -o TARGET,FSTYPE | while read -r point type; do
    own=
    [ "$type" = cgroup2 ] || own=$(sed -n "s/^[0-9]*:\(name=\)\?${point##*/}://p" /proc/self/cgroup)
    echo "$point${own%/}/$namespace"
  done
}

plug() {
  ip -n "$namespace" link add "$1" address "$3" type veth peer name "$name-$1" netns "$hub"
  ip -n "$hub" link set "$name-$1" master "$2" up
  ip -n "$namespace" link set "$1" up
}

switch_on() {
  ip netns add "$namespace"
  plug eth0 br0 "02:00:00:00:00:$(printf %02x "$number")"
  ip -n "$namespace" address add "$address/24" dev eth0
  [ -z "$has_uplink" ] || plug eth1 br1 "02:00:00:00:01:$(printf %02x "$number")"
  list_cgroups >"$directory/cgroups"
  while read -r cgroup; do
    mkdir -p "$cgroup"
    [ -e "$cgroup/cgroup.clone_children" ] && [ -e "$cgroup/cpuset.cpus" ] || continue
    for file in cpuset.cpus cpuset.mems; do cat "$cgroup/../$file" >"$cgroup/$file"; done
  done <"$directory/cgroups"
}

switch_off() {
  for card in eth0 eth1; do ip -n "$hub" link delete "$name-$card" 2>/dev/null || true; done
  ip netns delete "$namespace" 2>/dev/null || true
  [ -e "$directory/cgroups" ] || return 0
  while read -r cgroup; do
    [ ! -d "$cgroup" ] || find "$cgroup" -depth -type d -delete || true
  done <"$directory/cgroups"
}

switch_off
trap switch_off EXIT
while :; do
  switch_on
  code=0
  sh -euc '
    echo $$ >"$1/parent"
    while read -r cgroup; do echo 0 >"$cgroup/cgroup.procs"; done <"$1/cgroups"
    exec nsenter --net="/run/netns/$2" unshare --mount --uts --ipc --cgroup --pid --fork --kill-child sh "$3" "$1"
  ' start "$directory" "$namespace" "$(dirname "$0")/boot-host.sh" || code=$?
  rm -f "$directory/parent"
  # This is how the kernel tells that the first process of a namespace has asked for a reboot: as if by SIGHUP.
  [ $code = 129 ] || break
  switch_off
done
