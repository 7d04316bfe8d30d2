import { readFile, rm } from 'node:fs/promises';
import { ignoreCodes } from '../../base/system-code-of.ts';
import type { DataDir } from '../files/data-dir.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { parseRotation, type UnfinishedRotation } from './rotation-record.ts';

/**
 * During a CA rotation, this one file holds the member's CAs instead of `cluster.crt` and `cluster.key`. Two files cannot
 * be replaced atomically, and the member must be able to start after a power failure between the two writes.
 */
export async function readRotationFile({ exchange }: DataDir): Promise<UnfinishedRotation | undefined> {
  const text = await readFile(exchange, 'utf8').catch(ignoreCodes('ENOENT'));
  if (text === undefined) return undefined;
  return parseRotation(text, exchange) as UnfinishedRotation; // written by this member
}

export async function writeRotationFile(
  { exchange: file }: DataDir,
  exchange: UnfinishedRotation,
): Promise<void> {
  await replaceFile(file, `${JSON.stringify(exchange)}\n`, 0o600);
}

export async function removeRotationFile({ exchange }: DataDir): Promise<void> {
  await rm(exchange, { force: true });
}
