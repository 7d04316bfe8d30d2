import {
  buildScriptPrologue,
  requireParent,
  buildLowerInterfaceLines,
  type ScriptLines,
  type NicScriptContext,
} from './script-parts.ts';

/** Sets `$found` to the interface's current name in the container, whose root may have renamed it. */
const findInside: ScriptLines = [
  `found=\${net:+$(nsenter "--net=$net" ip -o link show | awk -v at="$index:" -v id="$id" '{ sub(/(@.*|:)$/, "", $2) } $1 == at || $2 == id { print $2; exit }')}`,
];

/** Configures the interface, which must be in the container under the name `$id`. */
function finish({ nic: { mtu, queueLength } }: NicScriptContext, hwaddr?: string): ScriptLines {
  const settings = [
    ...(hwaddr === undefined ? [] : [`address ${hwaddr}`]),
    ...(mtu === undefined ? [] : [`mtu ${mtu}`]),
    ...(queueLength === undefined ? [] : [`txqueuelen ${queueLength}`]),
  ];
  return [
    'index=$(inside ip -o link show dev "$id"); index=${index%%:*}',
    'note',
    `inside ip link set dev "$id" ${[...settings, 'name "$name" up'].join(' ')}`,
  ];
}

/** Wires an interface that is created for the container, and deleted when it stops. */
export function buildVirtualNicScript(
  wiring: NicScriptContext,
  kind: 'ipvlan' | 'macvlan' | 'vlan',
): ScriptLines {
  const lower = buildLowerInterfaceLines(
    kind === 'vlan' ? { ...wiring, nic: { ...wiring.nic, vlan: undefined } } : wiring,
  );
  const mode = { ipvlan: 'mode l2 bridge', macvlan: 'mode bridge', vlan: `id ${wiring.nic.vlan ?? 0}` }[kind];
  const undo = [...findInside, '[ -z "$found" ] || nsenter "--net=$net" ip link delete dev "$found"'];
  const hint = kind === 'vlan' ? 'another may have this VLAN, or ' : '';
  return [
    ...buildScriptPrologue(wiring, [...undo, ...lower.undo], ['index']),
    ...requireParent,
    'note',
    ...lower.up,
    `ip link add link "$lower" name "$id" netns "$pid" type ${kind} ${mode} || refuse "making a ${kind} on $parent: ${hint}the kernel may lack the module"`,
    ...finish(wiring, kind === 'ipvlan' ? undefined : wiring.host.hwaddr),
  ];
}

/**
 * Moves the parent itself into the container, which can change its name and all its settings. If it is not taken
 * out in time, the kernel returns it under an arbitrary name, so the hardware is recognized by its path in /sys.
 */
export function buildPhysicalNicScript(wiring: NicScriptContext): ScriptLines {
  const undo = [
    ...findInside,
    '[ -z "$found" ] || nsenter "--net=$net" sh -ec \'ip link set dev "$0" down; ip link set dev "$0" name "$1"; ip link set dev "$1" netns "$2"\' "$found" "$id" "$$"',
    'back=',
    'if [ -z "$device" ]; then ! ip link show dev "$id" >/dev/null 2>&1 || back=$id',
    'else',
    '  for one in "$device"/net/*; do [ "$(cat "$one/dev_port" 2>/dev/null)" != "$port" ] || back=${one##*/}; done',
    // If the hardware has another name, the interface that was taken out is a decoy that the container created, and is deleted.
    '  [ "$back" = "$id" ] || ip link delete dev "$id" 2>/dev/null || true',
    '  [ -n "$back" ] || [ ! -d "$device" ] || { echo "$parent has not come back from the container yet" >&2; exit 1; }',
    'fi',
    'if [ -n "$back" ]; then',
    '  ip link set dev "$back" down',
    '  ip link set dev "$back" address "$address" mtu "$mtu" txqueuelen "$queue" alias ""',
    '  [ "$back" = "$parent" ] || ip link set dev "$back" name "$parent"',
    '  ip link set dev "$parent" "$state"',
    'fi',
  ];
  return [
    ...buildScriptPrologue(wiring, undo, ['index', 'device', 'port', 'address', 'mtu', 'queue', 'state']),
    'ip link show dev "$parent" >/dev/null 2>&1 || refuse "$parent is not on this member: another instance may have it"',
    ...requireParent,
    '[ -z "$(ip -o link show dev "$parent" type bridge)" ] || refuse "$parent is a bridge; take a network of the type host-bridge"',
    'case $link in *" master "*) refuse "$parent is a port of another interface of the member" ;; esac',
    '[ -z "$(ip -o addr show dev "$parent" scope global)" ] || refuse "$parent has an address: the member uses it"',
    '! ip -o link show | grep -qF "@$parent: " || refuse "other interfaces of the member are on $parent"',
    'address=${link#* link/ether }; address=${address%% *}',
    'case $address in ??:??:??:??:??:??) ;; *) refuse "$parent is no Ethernet interface" ;; esac',
    'queue=${link#* qlen }; queue=${queue%%[!0-9]*}; queue=${queue:-0}',
    'case ${link%%>*} in *,UP | *,UP,*) state=up ;; *) state=down ;; esac',
    'if [ -e "/sys/class/net/$parent/device" ] && [ "$(cat "/sys/class/net/$parent/address")" = "$address" ]; then',
    '  device=$(readlink -f "/sys/class/net/$parent/device") port=$(cat "/sys/class/net/$parent/dev_port")',
    'fi',
    'note',
    'ip link set dev "$parent" down',
    'ip link set dev "$parent" name "$id"',
    'ip link set dev "$id" netns "$pid"',
    ...finish(wiring, wiring.host.hwaddr),
  ];
}
