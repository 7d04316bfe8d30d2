import type { CommandRunner } from '../../exec/command.ts';

const minEntries = 65_536;
const limits = ['ipv4', 'ipv6'].map((family) => `/proc/sys/net/${family}/neigh/default/gc_thresh3`);

// These files exist only in the host's initial network namespace, and are read-only on some hosts.
const script = `
least=$1
shift
for limit; do
  [ ! -e "$limit" ] || [ "$(cat -- "$limit")" -ge "$least" ] || echo "$least" >"$limit"
done 2>/dev/null
:
`;

/**
 * Raises the size limit of the kernel's neighbor table, which all network namespaces share and which has 1,024
 * entries by default. A few hundred instances, or one that scans many addresses, can fill it. The host then
 * cannot reach any neighbor, including the other members. A higher limit is kept.
 */
export async function widenNeighbourTable(
  commands: CommandRunner,
  signal: AbortSignal,
  files = limits,
): Promise<void> {
  await commands.run({ program: 'sh', args: ['-c', script, 'widen', String(minEntries), ...files] }, signal);
}
