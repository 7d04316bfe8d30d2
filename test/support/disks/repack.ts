import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { openBackup } from '../../../src/cli/import/open-backup.ts';
import { streamProgramOutput } from '../../../src/cli/import/stream-program-output.ts';
import { openSpool } from '../../../src/cli/import/scratch-file.ts';

const { signal } = new AbortController();

/** Unpacks what an import would send, as a member does: into `now`, and a directory for each snapshot. Answers what is left out. */
export async function repack(file: string, directory: string): Promise<readonly string[]> {
  const backup = await openBackup({ file, signal }, 'volume');
  await using spool = await openSpool();
  const left: string[] = [];
  const leaveOut = (what: string, example: string): void => void left.push(`${what}: ${example}`);
  for (const [name, disk] of (await backup?.read({ spool, leaveOut, report: () => undefined })) ?? []) {
    const target = path.join(directory, name || 'now');
    await mkdir(target, { recursive: true });
    const words = ['tar', '-xzp', '--numeric-owner', '--xattrs', '--xattrs-include=*', '-C', target];
    await text(streamProgramOutput({ words, packageName: 'tar', input: disk.open() }, signal));
  }
  return left;
}
