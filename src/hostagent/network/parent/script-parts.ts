import { dirname } from 'node:path';
import { quoteForShell } from '../../../base/quote-for-shell.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import type { NetworkHost, ParentNic } from '../driver.ts';

export type ScriptLines = readonly string[];

/** One NIC on one member. */
export interface NicScriptContext {
  readonly host: NetworkHost;
  readonly nic: ParentNic;
  /** The parent interface. Empty on a routed network without one. */
  readonly parent: string;
  /** The path of the NIC's undo script: see `portUndoScriptPathOf`. */
  readonly undoPath: string;
}

/** An undo script's second argument: undo only if the instance has exited, as it may have restarted since the last check. */
export const onlyIfExitedArg = 'if-ended';

/**
 * Returns the prologue of every script. It defines `$id`, `$parent`, `$name` and `$pid`, and `inside`, which runs a command
 * in the container's network namespace. `note` writes the undo script with the current values of `remembered`, so that a
 * later change of the network does not affect it. Call `note` before any change. Changes from before a reboot need no undo.
 */
export function buildScriptPrologue(
  { host, nic, parent, undoPath }: NicScriptContext,
  undo: ScriptLines,
  remembered: ScriptLines = [],
): ScriptLines {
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
    `if [ "$2" = ${onlyIfExitedArg} ]; then`,
    '  [ -z "$net" ] && { [ -n "$pid" ] || ! ip link show dev "$id" >/dev/null 2>&1; } || exit 0',
    'fi',
    ...undo,
    'rm -f "$undo"',
    'UNDO',
    '  } >"$undo~" && mv "$undo~" "$undo"',
    '}',
    // If the script runs for a container's NIC without a PID, it is repairing an existing attachment.
    'if [ -e "$undo" ]; then',
    `  [ -n "$pid" ] || eval "$(grep -E '^(pid|space)=' "$undo")"`,
    '  sh "$undo"',
    'fi',
  ];
}

export const requireParent: ScriptLines = [
  'link=$(ip -o link show dev "$parent" 2>/dev/null) || refuse "this member has no interface $parent"',
  'mtu=${link#* mtu }; mtu=${mtu%% *}',
];

/** Returns the name of the VLAN interface that all NICs of one VLAN share. The kernel allows only one per parent and VLAN. */
export function vlanNameOf(parent: string, vlan: number): string {
  return `ml${sha256Hex(`${parent}\n${vlan}`).slice(0, 12)}`;
}

/**
 * Sets `$lower` to the NIC's lower interface. An existing VLAN interface is reused; Muster's own is deleted with
 * its last NIC.
 */
export function buildLowerInterfaceLines({ nic: { vlan }, parent, undoPath }: NicScriptContext): {
  readonly up: ScriptLines;
  readonly undo: ScriptLines;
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
      `[ "$lower" != ${own} ] || { ${buildHostIsolationLines(own).join('; ')}; }`,
      'ip link set dev "$lower" up',
      'exec 9<&-',
    ],
    undo: [
      ...lock,
      `grep -rlF --include='*.down' --exclude="$id.down" ${own} ${ports} >/dev/null || ip link delete dev ${own} 2>/dev/null || true`,
    ],
  };
}

/** Keeps the host from sending or replying on an interface that only carries instances' frames. A larger MTU may undo this. */
export function buildHostIsolationLines(link: string): ScriptLines {
  return [
    `[ ! -d "/proc/sys/net/ipv6/conf/${link}" ] || echo 1 >"/proc/sys/net/ipv6/conf/${link}/disable_ipv6"`,
    `echo 8 >"/proc/sys/net/ipv4/conf/${link}/arp_ignore"`,
    `echo 1 >"/proc/sys/net/ipv4/conf/${link}/rp_filter"`,
  ];
}

/** A NIC without an MTU inherits the parent's. A VM learns the MTU only if the NIC or the network sets one. */
export function inheritMtu({ nic }: NicScriptContext): ScriptLines {
  return nic.mtu === undefined ? ['[ -z "$1" ] || inside ip link set dev "$name" mtu "$mtu"'] : [];
}
