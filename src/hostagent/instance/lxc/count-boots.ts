/** Beside the container's configuration: when it last booted, in seconds since the host did, and which boot of a row that was. */
export const bootsFile = 'last-boot';

/**
 * liblxc boots a container again as soon as it asks for that. One that does nothing else takes a good part of a
 * CPU, which is the host's and not what the container is allowed. So it is refused the eleventh boot of a row
 * with less than ten seconds between them, and ends: when it is started again is then for the restart policy to say.
 * These lines of its boot script start no program. On a full disk nothing is counted, and a container boots all the same.
 */
export const countBootsLines = `boots="\${0%/*}/${bootsFile}"
IFS=. read -r now _ </proc/uptime
{ read -r last count <"$boots"; } 2>/dev/null && [ $((now - last)) -lt 10 ] || count=0
{ echo "$now $((count + 1))" >"$boots"; } 2>/dev/null
[ "$count" -lt 10 ] || exit 1`;
