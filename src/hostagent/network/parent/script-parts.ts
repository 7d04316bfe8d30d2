import { dirname } from 'node:path';
import { quoteForShell } from '../../../base/quote-for-shell.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { NetworkHost, ParentNic } from '../driver.ts';

export type Lines = readonly string[];

/** One NIC on one member. */
export interface Wiring {
  readonly host: NetworkHost;
  readonly nic: ParentNic;
  /** Empty on a routed network without a parent. */
  readonly parent: string;
  /** See `portUndoOf`. */
  readonly undoPath: string;
}

/** Second argument of a script that undoes: the instance may have been started again since anybody looked. */
export const ifEnded = 'if-ended';

/**
 * What every script begins with. It has `$id`, `$parent`, `$name` and `$pid`, and `inside` runs a command in the container's network.
 * `note` writes the script that undoes it: with the values that `remembered` have then, so that a later change of the network does
 * not reach it. It is called before anything is done. What a boot of the host before this one has done is gone by itself.
 */
export function begin({ host, nic, parent, undoPath }: Wiring, undo: Lines, remembered: Lines = []): Lines {
  const kept = ['id', 'parent', 'pid', 'space', 'boot', 'undo', ...remembered];
  return [
    `id=${quoteForShell(host.id)} parent=${quoteForShell(parent)} name=${quoteForShell(nic.name)} undo=${quoteForShell(undoPath)} pid=$1`,
    ...remembered.map((variable) => `${variable}=`),
    'read -r boot </proc/sys/kernel/random/boot_id',
    'space=${pid:+$(readlink "/proc/$pid/ns/net")}',
    'inside() { nsenter "--net=/proc/$pid/ns/net" "$@"; }',
    'refuse() { echo "$*" >&2; exit 1; }',
    'note() {',
    `  { printf '%s="%s"\\n' ${kept.map((variable) => `${variable} "$${variable}"`).join(' ')}; cat <<'UNDO'`,
    'set -e',
    'read -r now </proc/sys/kernel/random/boot_id',
    '[ "$now" = "$boot" ] || exec rm -f "$undo"',
    'net=$1',
    'if [ -z "$net" ] && [ -n "$pid" ] && [ "$(readlink "/proc/$pid/ns/net")" = "$space" ]; then net=/proc/$pid/ns/net; fi',
    `if [ "$2" = ${ifEnded} ]; then`,
    '  [ -z "$net" ] && { [ -n "$pid" ] || ! ip link show dev "$id" >/dev/null 2>&1; } || exit 0',
    'fi',
    ...undo,
    'rm -f "$undo"',
    'UNDO',
    '  } >"$undo~" && mv "$undo~" "$undo"',
    '}',
    // Without a pid, on a container's NIC, it is run to fix what is there.
    'if [ -e "$undo" ]; then',
    `  [ -n "$pid" ] || eval "$(grep -E '^(pid|space)=' "$undo")"`,
    '  sh "$undo"',
    'fi',
  ];
}

export const requireParent: Lines = [
  'link=$(ip -o link show dev "$parent" 2>/dev/null) || refuse "this member has no interface $parent"',
  'mtu=${link#* mtu }; mtu=${mtu%% *}',
];

/** Of the interface on the parent that NICs of one VLAN share. The kernel allows only one. */
function vlanNameOf(parent: string, vlan: number): string {
  return `ml${sha256Hex(`${parent}\n${vlan}`).slice(0, 12)}`;
}

/** Sets `$lower` to what a NIC is stacked on. A VLAN interface that the host has is used; ours goes with its last NIC. */
export function stack({ nic: { vlan }, parent, undoPath }: Wiring): {
  readonly up: Lines;
  readonly undo: Lines;
} {
  const raise = 'ip link set dev "$parent" up';
  if (vlan === undefined) return { up: [raise, 'lower=$parent'], undo: [] };
  const own = vlanNameOf(parent, vlan);
  const ports = quoteForShell(dirname(undoPath));
  const lock = [`exec 9<${ports}`, 'flock -w 20 9'];
  return {
    up: [
      raise,
      ...lock,
      `lower=$(ip -o -d link show type vlan | awk -v on="$parent:" 'split($2, n, "@") && n[2] == on && / 802.1Q id ${vlan} / { print n[1] }')`,
      'if [ -z "$lower" ]; then',
      `  lower=${own}`,
      `  ip link add link "$parent" name ${own} type vlan id ${vlan} || refuse "making VLAN ${vlan} on $parent: it takes the kernel module 8021q"`,
      'fi',
      `[ "$lower" != ${own} ] || { ${silence(own).join('; ')}; }`,
      'ip link set dev "$lower" up',
      'exec 9<&-',
    ],
    undo: [
      ...lock,
      `grep -rlF --include='*.down' --exclude="$id.down" ${own} ${ports} >/dev/null || ip link delete dev ${own} 2>/dev/null || true`,
    ],
  };
}

/** The host is not to speak or answer on an interface that only carries the frames of instances. A larger MTU may undo it. */
export function silence(link: string): Lines {
  return [
    `[ ! -d "/proc/sys/net/ipv6/conf/${link}" ] || echo 1 >"/proc/sys/net/ipv6/conf/${link}/disable_ipv6"`,
    `echo 8 >"/proc/sys/net/ipv4/conf/${link}/arp_ignore"`,
    `echo 1 >"/proc/sys/net/ipv4/conf/${link}/rp_filter"`,
  ];
}

/** A NIC that names no size gets the parent's. A machine is told only one that the NIC or the network names. */
export function inheritMtu({ nic }: Wiring): Lines {
  return nic.mtu === undefined ? ['[ -z "$1" ] || inside ip link set dev "$name" mtu "$mtu"'] : [];
}
