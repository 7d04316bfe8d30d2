import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import type { Image } from '../../api/generated/image.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError } from '../exec/host-error.ts';
import { limitMemory } from '../exec/limit-memory.ts';
import { detectCompression } from './compression.ts';

const timeoutMs = 5 * 60_000;
const blockBytes = 512;
/** tar pads an archive to this size. */
const recordBytes = 20 * blockBytes;

// $1 is the file, and the other arguments decompress it. A decompressor's warning, as about bytes after its stream, counts as content.
const script = `#!/bin/bash
file=$1; shift
case $(tar --list --file="$file" | grep -m 1 -o -E '^([.]/)*rootfs(/|[.]img$|$)') in
  *.img) echo virtual-machine; exit ;;
  ?*) echo container; exit ;;
esac
set -o pipefail
last=$(LC_ALL=C tar --list --block-number --file="$file" | tail -n 1) &&
  [[ $last =~ ^block\\ ([0-9]+):\\ ..\\ Block\\ of\\ NULs ]] &&
  rest=$({ "$@" <"$file" | tail -c +$((BASH_REMATCH[1] * ${blockBytes} + 1)); } 2>&1 | tr -d '\\0' | wc -c) &&
  [ "$rest" = 0 ] && echo metadata || :
`;

export interface ImageFiles {
  /** Absent for a unified image. */
  readonly metadata?: string | undefined;
  readonly content: string;
}

/**
 * Checks that an image is split at the one byte where it can be, and returns the instance type of a unified image. The digest
 * covers only the two files concatenated, and all namespaces share the content under a digest. If two splits of the same
 * bytes were accepted, the first importer of a public image could corrupt it for all.
 *
 * The metadata must have its end marker and then only zeros, so the boundary cannot lie inside either archive. The root must
 * begin with the header of its format, so the boundary cannot lie inside those zeros.
 */
export async function checkMetadataBoundary(
  commands: CommandRunner,
  { metadata, content }: ImageFiles,
  signal: AbortSignal,
): Promise<Image['spec']['type']> {
  const found = await classifyArchive(commands, metadata ?? content, signal);
  if (metadata === undefined) {
    if (found === 'container' || found === 'virtual-machine') return found;
    if (found === 'metadata') return undefined;
    throw refuse('a single file must be an archive with rootfs/ or rootfs.img');
  }
  if (found !== 'metadata')
    throw refuse('the first of its two files must be a complete archive without rootfs/');
  if (isStartOfRoot(await readStart(content))) return undefined;
  throw refuse('the second of its two files must be a tar archive, a squashfs or a disk');
}

async function classifyArchive(commands: CommandRunner, path: string, signal: AbortSignal): Promise<string> {
  const compression = detectCompression(await readStart(path));
  const isPlain = ['disk', 'none', 'squashfs'].includes(compression);
  const decompress = isPlain ? ['cat'] : [compression, '--decompress', '--stdout'];
  const args = ['-c', script, 'check', path, ...decompress];
  const found = (await commands.run(limitMemory({ program: 'bash', args, timeoutMs }), signal)).trim();
  const endsInBlock = isPlain && (await stat(path)).size % blockBytes !== 0;
  return found === 'metadata' && endsInBlock ? '' : found;
}

function isStartOfRoot(start: Buffer): boolean {
  const isEmptyArchive = start.length <= recordBytes && start.every((byte) => byte === 0);
  return (
    isEmptyArchive || detectCompression(start) !== 'none' || start.toString('latin1', 257, 262) === 'ustar'
  );
}

/** Reads one byte more than a record. */
function readStart(path: string): Promise<Buffer> {
  return buffer(createReadStream(path, { end: recordBytes }));
}

function refuse(rule: string): HostError {
  return new HostError('NotSupported', `reading an image: ${rule}`);
}
