import { once } from 'node:events';
import type { FileHandle } from 'node:fs/promises';
import { sanitizeAndTruncateLine } from '../../../base/sanitize-line.ts';
import { canJail, buildJailArgs, findProgram, resticUser, spawnJailed } from '../../jail.ts';
import type { FileSystem } from './file-system.ts';

const replayMinutes = 10;
const maxMemoryBytes = 4 * 1024 ** 3;
const maxOutputBytes = 4_000;
const otherWays = 'restore it with --as, or pass --raw to pull the whole disk';

const obstacles: Readonly<Record<Exclude<FileSystem['journal'], 'internal'>, string>> = {
  none: 'it has no journal',
  external: 'its journal is on another device',
  writeback: 'its journal does not order data (data=writeback)',
};

export function unfrozenFileSystemError(cause: string, advice = otherWays): Error {
  return new Error(
    `its file system was not frozen, and ${cause}, so a file could have another file's content; ${advice}`,
  );
}

/** Returns the path of e2fsck, or throws the reason why this journal cannot be replayed here. */
export async function prepareReplay({ journal }: FileSystem): Promise<string> {
  if (journal !== 'internal') throw unfrozenFileSystemError(obstacles[journal]);
  // A tenant wrote the disk, and this process has the keys to the whole backup. So e2fsck never runs outside the jail.
  if (!(await canJail()))
    throw unfrozenFileSystemError(
      'its journal is replayed only in a jail',
      `run this as root on a host with Muster's Debian package, ${otherWays}`,
    );
  const program = await findProgram('e2fsck');
  if (program !== undefined) return program;
  throw unfrozenFileSystemError(
    'replaying its journal needs e2fsck',
    'run "apt-get install e2fsprogs" on this host',
  );
}

/**
 * Replays the journal of the file system that fills `file`. It must begin at offset 0: e2fsck accepts `FILE?offset=N`, but
 * forgets the offset when it reopens the file after the replay.
 */
export async function replayJournal(program: string, file: FileHandle, signal: AbortSignal): Promise<void> {
  // Each command has its own user, so that e2fsck cannot reach a disk that another command is reading.
  const user = resticUser + 1 + process.pid;
  const limits = [`--as=${maxMemoryBytes}`, `--fsize=${(await file.stat()).size}`, '--nproc=1'];
  await file.chown(user, user).catch((cause: unknown) => {
    const advice = 'set TMPDIR to a directory on a local file system';
    throw new Error(`cannot give its temporary copy to the jail that replays its journal; ${advice}`, {
      cause,
    });
  });
  const words = [
    ...[...buildJailArgs(user, limits), '--proc', `--program=${program}`, '--'],
    // With -p, e2fsck fails where -y would discard a damaged journal. The file has no other name than its descriptor.
    ...['env', 'EXT2FS_NO_MTAB_OK=1', '/program', '-p', '-E', 'journal_only', '/proc/self/fd/3'],
  ];
  const child = spawnJailed(words, {
    stdio: ['ignore', 'pipe', 'pipe', file.fd],
    timeout: replayMinutes * 60_000,
    signal,
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream
      ?.setEncoding('utf8')
      .on('data', (text: string) => (output = (output + text).slice(0, maxOutputBytes)));
  await once(child, 'close');
  // Exit code 1 is a failure too: e2fsck has then repaired something by guessing.
  if (child.exitCode === 0) return;
  const said = sanitizeAndTruncateLine(output.replaceAll(/\/proc\/self\/fd\/3:? ?/g, ''), 300);
  const cause = child.killed
    ? `e2fsck did not end within ${replayMinutes} minutes`
    : `e2fsck ended with ${child.signalCode ?? `exit code ${child.exitCode}`}: ${said}`;
  throw unfrozenFileSystemError(`its journal could not be replayed (${cause})`);
}
