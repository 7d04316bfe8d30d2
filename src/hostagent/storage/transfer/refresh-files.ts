// Refreshes a copy in another cluster without reading what is unchanged. After each refresh, the copy records pairs of fingerprints:
// the source's and its own, for the same content. Whatever still has its pair is equal, whatever has happened in between.
import { join } from 'node:path';

import type { Command } from '../../exec/command.ts';
import type { SessionRunner } from '../../exec/session.ts';
import { type StreamedCommand, runWithStreamedInput, readCommandLines } from '../../exec/stream-command.ts';
import type { OwnedTree } from '../content/as-container-root.ts';
import { copyTimeoutMs } from '../content/copy-files.ts';
import { piecesProgram, confinedToDirectory } from '../../exec/disk-program.ts';
import type { PoolFiles } from '../pool-files.ts';
import { type PossiblyChangedFile, listPossiblyChangedFiles } from './plan-refresh.ts';
import { buildSyncFileCommand } from './sync-blocks.ts';
import { type VolumeSource, maxEncodedPath } from './volume-transfer.ts';

interface Tools {
  readonly files: PoolFiles;
  readonly sessions: SessionRunner;
}

interface Refresh {
  readonly draft: OwnedTree;
  readonly source: VolumeSource;
}

/** Beside `rootfs/`. */
export const fingerprintPairsFile = 'equal-files';

const pairArguments = `"$1/rootfs" "$1/${fingerprintPairsFile}.source" "$1/${fingerprintPairsFile}"`;

const compareScript = `#!/bin/bash
set -e
cd -- "$1"
rm -f ${fingerprintPairsFile}.*
head -c 4G >${fingerprintPairsFile}.source
[ -f ${fingerprintPairsFile} ] || exit 0
"$2" compare ${pairArguments} >${fingerprintPairsFile}.plan
`;

// Where most files are in doubt, as after a move, checksums are cheaper than rewriting each of them.
const countScript = `
[ ! -f "$1" ] || awk '/^\\t/ { equal++ } END { if (4 * equal > NR) print "usable" }' "$1"`;

const recordScript = `#!/bin/bash
cd -- "$1" || exit
{ [ "$3" = true ] && sync -f . && "$2" record ${pairArguments}; } ||
  rm -f ${fingerprintPairsFile}
rm -f ${fingerprintPairsFile}.*
`;

// rsync does not skip a file with a random mtime.
const markScript = `#!/bin/bash
cd -- "$1/rootfs" && exec xargs -0 -r touch -c -h -d "@$RANDOM.$SRANDOM" -- >&2`;

export function buildFingerprintCommand(directory: string): StreamedCommand {
  return { program: piecesProgram, args: ['list', join(directory, 'rootfs')], doing: `listing ${directory}` };
}

/** Returns false if a side cannot list them: it has another driver or an earlier release, or the copy is full. */
export async function fetchFingerprints(
  tools: Tools,
  { draft, source }: Refresh,
  signal: AbortSignal,
): Promise<boolean> {
  const command = { ...describeScript(draft, compareScript), doing: `comparing ${draft.directory}` };
  try {
    await runWithStreamedInput(
      tools.sessions,
      command,
      (_output, until) => source({ kind: 'fingerprints', snapshot: undefined }, until),
      signal,
    );
    return true;
  } catch {
    await recordFingerprintPairs(tools, draft, false, signal);
    return false;
  }
}

/** Whether `prepareChangedFilesForRsync` can replace the comparison of everything. */
export async function hasUsableFingerprintPairs(
  { files }: Tools,
  draft: OwnedTree,
  signal: AbortSignal,
): Promise<boolean> {
  return (await files.run('sh', ['-c', countScript, 'count', planOf(draft)], signal, copyTimeoutMs)) !== '';
}

/** Updates the large files that may differ, and marks the others. Then rsync can go by size and time. */
export async function prepareChangedFilesForRsync(
  sessions: SessionRunner,
  refresh: Refresh,
  signal: AbortSignal,
): Promise<void> {
  const { draft } = refresh;
  const doing = `comparing ${draft.directory}`;
  async function* listSmall(until: AbortSignal): AsyncGenerator<Buffer> {
    const lines = readCommandLines(sessions, { program: 'cat', args: [planOf(draft)], doing }, until);
    for await (const file of listPossiblyChangedFiles(lines)) {
      if (file.equal.length > 0 && file.path.length <= maxEncodedPath)
        await updateFile(sessions, refresh, file, until);
      else yield Buffer.from(`./${decodePath(file.path)}\0`, 'latin1');
    }
  }
  await runWithStreamedInput(
    sessions,
    { ...describeScript(draft, markScript), doing },
    (_output, until) => listSmall(until),
    signal,
  );
}

/** With `isEqual`, the copy's files are now those of the source's fingerprints. Otherwise its pairs are removed. */
export async function recordFingerprintPairs(
  { files }: Tools,
  draft: OwnedTree,
  isEqual: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { program, args } = describeScript(draft, recordScript);
  await files.run(program, [...args, `${isEqual}`], signal, copyTimeoutMs);
}

function updateFile(
  sessions: SessionRunner,
  { draft, source }: Refresh,
  { path, equal }: PossiblyChangedFile,
  signal: AbortSignal,
): Promise<void> {
  const { program, args, doing } = buildSyncFileCommand('update', draft.directory, path);
  return runWithStreamedInput(
    sessions,
    { ...confinedToDirectory(draft.directory, [program, ...args]), doing },
    async function* (output, until) {
      yield Buffer.from(`${equal.map(([start, end]) => `${start} ${end}\n`).join('')}\n`);
      yield* source({ kind: 'blocks', snapshot: undefined, path }, until, output);
    },
    signal,
  );
}

function describeScript({ directory }: OwnedTree, script: string): Command {
  return confinedToDirectory(directory, ['bash', '-c', script, 'refresh', directory, piecesProgram]);
}

function planOf({ directory }: OwnedTree): string {
  return join(directory, `${fingerprintPairsFile}.plan`);
}

/** Returns one character for each byte, because a path need not be UTF-8. */
function decodePath(path: string): string {
  return path.replaceAll(/%(..)/g, (_match, hex: string) => String.fromCodePoint(Number.parseInt(hex, 16)));
}
