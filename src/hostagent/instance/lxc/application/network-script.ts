/**
 * Holds the files that the member provides to an application container. /dev is recreated at each boot and is
 * not on its disk.
 */
export const injectedFilesDirectory = '/dev/.muster';

/**
 * Runs inside the container: with `start` and its NICs, with `plug` and a hot-plugged NIC, and on each event of
 * a NIC's DHCP client. That client keeps running, so leases are renewed without musterd. The first NIC that
 * receives a router or name servers provides the default route or the resolver.
 */
export const networkScript = `#!${injectedFilesDirectory}/busybox sh
# shellcheck disable=SC2154,SC2187 # BusyBox's DHCP client sets the variables
b=${injectedFilesDirectory}/busybox
own_servers=$($b cat ${injectedFilesDirectory}/orders/servers)

# In an image the file may be a link to anywhere.
put() { $b cat >"/etc/.$1.new" && $b mv -f "/etc/.$1.new" "/etc/$1"; }

put_hosts() {
  {
    printf '127.0.0.1\\tlocalhost\\n::1\\tlocalhost ip6-localhost ip6-loopback\\n'
    printf '%s\\t%s\\n' "\${1:-127.0.1.1}" "$($b hostname)"
    while read -r address name; do
      [ "$address" != gateway ] || address=\${router%% *}
      [ -z "$address" ] || printf '%s\\t%s\\n' "$address" "$name"
    done <${injectedFilesDirectory}/orders/hosts
  } | put hosts
}

put_resolver() {
  {
    domains=$($b cat ${injectedFilesDirectory}/orders/domains)
    [ -z "$1$domains" ] || echo "search $1\${1:+\${domains:+ }}$domains"
    for server in \${own_servers:-$dns}; do echo "nameserver $server"; done
  } | put resolv.conf
}

is_first() {
  $b ip link show dev "$($b cat "${injectedFilesDirectory}/$1")" >/dev/null || echo "$interface" >"${injectedFilesDirectory}/$1"
  [ "$($b cat "${injectedFilesDirectory}/$1")" = "$interface" ]
}

set_up() {
  # A routed card has been given its address.
  [ -z "$($b ip -4 -o addr show dev "$1")" ] || return 0
  # That of an earlier card with this name.
  [ ! -e "${injectedFilesDirectory}/dhcp-$1" ] || kill -9 "$($b cat "${injectedFilesDirectory}/dhcp-$1")"
  $b udhcpc -i "$1" -s "$0" -p "${injectedFilesDirectory}/dhcp-$1" -b -t 5 -T 1 -A 5 -O search -O mtu </dev/null >/dev/null 2>&1
  [ -n "$($b ip -4 -o addr show dev "$1")" ] || echo "muster: $1 has no address from DHCP yet"
}

case $1 in
start)
  shift
  $b ip link set dev lo up
  $b mkdir -p /etc
  $b hostname | put hostname
  put_hosts
  [ -z "$own_servers" ] || put_resolver
  [ -e ${injectedFilesDirectory}/orders/own-port-start ] || echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start
  for card; do set_up "$card"; done
  ;;
plug)
  set_up "$2"
  ;;
deconfig)
  $b ip -4 addr flush dev "$interface"
  ;;
bound | renew)
  [ -z "$mtu" ] || $b ip link set dev "$interface" mtu "$mtu"
  if ! $b ip -4 -o addr show dev "$interface" | $b grep -qF " $ip/\${mask:-32} "; then
    $b ip -4 addr flush dev "$interface"
    $b ip addr add "$ip/\${mask:-32}" dev "$interface"
    ! is_first named || put_hosts "$ip"
  fi
  if [ -n "$router" ] && is_first routed; then
    $b ip route replace default via "\${router%% *}" dev "$interface" onlink
  fi
  if [ -n "$dns" ] && is_first resolved; then
    put_resolver "\${search:-$domain}"
  fi
  ;;
esac
`;
