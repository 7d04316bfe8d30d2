import { readFile, stat, utimes } from 'node:fs/promises';
import { replaceFile } from '../../base/replace-file.ts';
import { ignoreCodes } from '../../base/system-code-of.ts';
import { listGenerations, type LineFileOptions } from './line-file.ts';
import { maskUri } from './mask-uri.ts';

/** Removes the values of variables from the entries that releases before 0.7.0 wrote, which a downgrade can add again. */
export async function maskOldEntries(options: LineFileOptions): Promise<void> {
  for (const file of listGenerations(options)) {
    const bytes = await readFile(file).catch(ignoreCodes('ENOENT'));
    if (bytes?.includes('env=') !== true) continue;
    const text = bytes.toString();
    // Not parsed as JSON, so that a torn line is masked too.
    const masked = text.replaceAll(/(?<="requestURI":")[^"\n]*/g, maskUri);
    if (masked === text) continue;
    // A search skips a file by this time.
    const { atime, mtime } = await stat(file);
    await replaceFile(file, masked, 0o600);
    await utimes(file, atime, mtime);
  }
}
