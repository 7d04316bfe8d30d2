import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';

const maxLines = 20_000;
const maxBytes = 8 * 1024 * 1024;

/** Returns the tail of this host's musterd log, from the file or the journal, wherever `muster init` directed it. */
export async function readLog(dataDir: string): Promise<string> {
  const file = path.join(dataDir, 'musterd.log');
  if (!existsSync(file)) {
    const words = ['--unit=muster', '--output=cat', '--quiet', '--no-pager', `--lines=${maxLines}`];
    return (await promisify(execFile)('journalctl', words, { timeout: 60_000, maxBuffer: 16 * maxBytes }))
      .stdout;
  }
  const handle = await open(file);
  const start = Math.max(0, (await handle.stat()).size - maxBytes);
  const end = await text(handle.createReadStream({ start }));
  // Drop the partial first line, which would not be recognized as a musterd log entry.
  return start === 0 ? end : end.slice(end.indexOf('\n') + 1);
}
