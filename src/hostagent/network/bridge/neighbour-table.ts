import type { CommandRunner } from '../../exec/command.ts';

const minEntries = 65_536;
const limits = ['ipv4', 'ipv6'].map((family) => `/proc/sys/net/${family}/neigh/default/gc_thresh3`);

// Only in the host's first network namespace are there such files, and some hosts let nobody write them.
const script = `
least=$1
shift
for limit; do
  [ ! -e "$limit" ] || [ "$(cat -- "$limit")" -ge "$least" ] || echo "$least" >"$limit"
done 2>/dev/null
:
`;

/**
 * The kernel has one table for the neighbours of all network namespaces, by default with 1,024 places. Some hundred
 * instances fill it, or one that looks for many addresses. Then the host itself finds nobody either: not even the other
 * members. A limit that is higher stays.
 */
export async function widenNeighbourTable(
  commands: CommandRunner,
  signal: AbortSignal,
  files = limits,
): Promise<void> {
  await commands.run({ program: 'sh', args: ['-c', script, 'widen', String(minEntries), ...files] }, signal);
}
