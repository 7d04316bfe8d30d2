import type { Image } from '../../api/generated/image.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError } from '../exec/host-error.ts';
import { limitMemory } from '../exec/limit-memory.ts';

const timeoutMs = 5 * 60_000;

// With --ignore-zeros, tar reads past the end of the archive, and so detects anything appended to it.
const script = `
case $(tar --list --file="$1" | grep -m 1 -o -E '^([.]/)*rootfs(/|[.]img$|$)') in
  *.img) echo virtual-machine; exit ;;
  ?*) echo container; exit ;;
esac
set -o pipefail
all=$(tar --list --ignore-zeros --file="$1" | wc -l) && [ "$all" = "$(tar --list --file="$1" | wc -l)" ] && echo metadata || :
`;

/**
 * Checks that an image's metadata file (`path`) ends at the right byte, and returns the instance type of a unified image. The
 * digest covers only the two files concatenated, and all namespaces share the content under a digest. Without this check, the
 * first importer of a public image could corrupt it for all by moving the boundary.
 */
export async function checkMetadataBoundary(
  commands: CommandRunner,
  path: string,
  isSplit: boolean,
  signal: AbortSignal,
): Promise<Image['spec']['type']> {
  const command = limitMemory({ program: 'bash', args: ['-c', script, 'check', path], timeoutMs });
  const found = (await commands.run(command, signal)).trim();
  if (found === 'metadata') return undefined;
  if (!isSplit && (found === 'container' || found === 'virtual-machine')) return found;
  const rule = isSplit
    ? 'the first of its two files must be a complete archive without rootfs/'
    : 'a single file must be an archive with rootfs/ or rootfs.img';
  throw new HostError('NotSupported', `reading an image: ${rule}`);
}
