#!/bin/sh
# enter-host.sh DIRECTORY COMMAND...: runs a command as root of a host that is up.
set -eu
directory=$1
shift
. "$directory/settings"

first=$(pgrep -P "$(cat "$directory/parent" 2>/dev/null)" -x systemd 2>/dev/null) || {
  echo "$name is not up" >&2
  exit 255
}
while read -r cgroup; do
  [ ! -d "$cgroup/init.scope" ] || cgroup=$cgroup/init.scope
  echo 0 >"$cgroup/cgroup.procs"
done <"$directory/cgroups"
exec nsenter --target "$first" --mount --uts --ipc --net --pid --cgroup setpriv --bounding-set "$withheld" \
  env -i -C /root HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 \
  TERM="${TERM:-dumb}" DEBIAN_FRONTEND=noninteractive "$@"
