import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { replaceFile } from '../../base/replace-file.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { readBootId } from '../exec/process-identity.ts';
import { readText } from '../exec/read-text.ts';

const fileName = 'last-shutdown';

/** Identifies this boot of the host. A restart of musterd keeps it. */
export async function readHostBoot(recordsDirectory: string): Promise<string> {
  const shutdown = await readText(join(recordsDirectory, fileName));
  return sha256Hex(`${await readBootId()} ${shutdown}`).slice(0, 16);
}

/** Records a shutdown, so that musterd's next start counts as a host boot even if the kernel keeps running (a soft reboot). */
export function recordShutdown(recordsDirectory: string): Promise<void> {
  return replaceFile(join(recordsDirectory, fileName), randomUUID());
}
