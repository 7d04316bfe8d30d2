import type { Image } from '../../api/generated/image.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError } from '../exec/host-error.ts';
import { limitMemory } from '../exec/limit-memory.ts';

const timeoutMs = 5 * 60_000;

// With --ignore-zeros tar reads on behind the end of the archive, and so finds whatever follows it.
const script = `
case $(tar --list --file="$1" | grep -m 1 -o -E '^([.]/)*rootfs(/|[.]img$|$)') in
  *.img) echo virtual-machine; exit ;;
  ?*) echo container; exit ;;
esac
set -o pipefail
all=$(tar --list --ignore-zeros --file="$1" | wc -l) && [ "$all" = "$(tar --list --file="$1" | wc -l)" ] && echo metadata || :
`;

/**
 * The digest of an image does not say where its first file ends, and all namespaces share what is stored under it. So whoever
 * brings a public image first must not be able to cut it in another place. `path` is the file that has the metadata.
 * Answers what a unified image is for.
 */
export async function checkSplit(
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
