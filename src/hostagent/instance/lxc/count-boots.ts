/** A file beside the container's configuration: the host's uptime at its last boot, and the number of rapid boots in a row. */
export const bootsFile = 'last-boot';

/**
 * Boot script lines that stop a reboot loop. liblxc reboots a container immediately on request, and a loop uses
 * much of a CPU that is charged to the host, not to the container. So the eleventh boot in a row with less than
 * ten seconds between boots fails, and the restart policy decides when the container starts again. These lines
 * start no program. On a full disk nothing is counted, and the container still boots.
 */
export const rebootLoopGuardLines = `boots="\${0%/*}/${bootsFile}"
IFS=. read -r now _ </proc/uptime
{ read -r last count <"$boots"; } 2>/dev/null && [ $((now - last)) -lt 10 ] || count=0
{ echo "$now $((count + 1))" >"$boots"; } 2>/dev/null
[ "$count" -lt 10 ] || exit 1`;
